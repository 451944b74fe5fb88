#include "pull_via_pop/conversion_check.h"

#include <gtest/gtest.h>

namespace gantry::pull_via_pop {
namespace {

std::string reason_of(const std::optional<Objection>& objection) { return objection ? objection->reason : ""; }

TEST(ConversionCheck, ObjectsToBrokersThatCannotServeAConvertedGroup) {
  const std::string rocksdb = "popConsumerKVServiceEnable=true\n";
  const std::pair<BrokerFacts, const char*> cases[] = {
      {{"5.3.3", 479, ""}, ""},
      {{"5.5.0", 513, rocksdb}, ""},
      {{"5.3.3", 479, rocksdb}, "rocksdb_version"},
      {{"slaves", 513, rocksdb, true}, "rocksdb_replicas"},
      {{"controller", 513, rocksdb + "enableControllerMode=true"}, "rocksdb_replicas"},
      {{"files", 513, "enableControllerMode=true", true}, ""},
      {{"hidden", 513, std::nullopt}, ""},
      {{"hidden, with slaves", 513, std::nullopt, true}, "permission"},
      {{"4.9.8", 409, ""}, "broker_version"},
      {{"5.0.0", 413, std::nullopt}, "broker_version"},
      {{"5.1.0", 433, ""}, ""},
      {{"no timers", 479, "timerWheelEnable=false"}, "timer_wheel"},
  };
  for (const auto& [broker, reason] : cases)
    EXPECT_EQ(reason_of(check_broker(broker, queueing::DeclaredOrder::unset)), reason) << broker.name;
  EXPECT_FALSE(check_broker({"slaves", 513, rocksdb, true}, queueing::DeclaredOrder::ordered));
}

TEST(ConversionCheck, FindsBothKindsOfCollidingRetryTopic) {
  const auto collides = [](const TopicsByGroup& topics, const char* settings) {
    return check_retry_topics({"b", 479, settings}, "g", topics).has_value();
  };
  EXPECT_TRUE(collides({{"g", {"t"}}, {"g_t", {}}}, ""));
  EXPECT_TRUE(collides({{"g", {"a_b"}}, {"g_a", {"b"}}}, ""));
  EXPECT_FALSE(collides({{"g", {"t"}}, {"g_u", {"t"}}}, ""));
  EXPECT_FALSE(collides({{"g", {"t"}}, {"g_t", {}}}, "enableRetryTopicV2=true"));
}

TEST(ConversionCheck, JudgesAConsumerByItsReport) {
  const struct {
    const char *name, *value, *reason;
  } cases[] = {
      {"PROP_NAMESERVER_ADDR", "proxy:8080;", ""},
      {"PROP_NAMESERVER_ADDR", "proxy-1:8080;proxy-2:8080;", ""},
      {"PROP_NAMESERVER_ADDR", "ns2:9876;ns1:9876;", ""},
      {"PROP_NAMESERVER_ADDR", "proxy:8080;ns2:9876;", "name_servers"},
      {"allocateMessageQueueStrategy", "org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely@1f",
       ""},
      {"allocateMessageQueueStrategy", "com.example.CanaryAllocation@1f", "allocation"},
      {"pullThreadNums", "20", "assign"},
      {"PROP_CONSUME_TYPE", "CONSUME_ACTIVELY", "order"},
      {"PROP_CONSUME_TYPE", "CONSUME_PASSIVELY", ""},
  };
  for (const auto& one : cases) {
    wire::ConsumerRunningInfo report;
    report.properties[one.name] = one.value;
    ConsumerFacts facts;
    facts.apply(report, {"ns1:9876", "ns2:9876"});
    EXPECT_EQ(reason_of(check_consumer(facts, {.waiver = queueing::Waiver::none})), one.reason) << one.value;
    std::map<std::string, std::string> properties;
    facts.encode(properties);
    EXPECT_EQ(ConsumerFacts::decode(properties), facts) << one.value;
  }
}

TEST(ConversionCheck, TheTermsDecideWhatCounts) {
  using enum queueing::Waiver;
  using enum queueing::DeclaredOrder;
  const ConsumerFacts pulls{.is_pull = true}, assigns{.is_pull = true, .assigns_queues = true};
  const ConsumerFacts mixes{.direct_name_server = "ns1:9876"};
  EXPECT_FALSE(check_consumer(pulls, {1, ordered, none}));
  EXPECT_FALSE(check_consumer(pulls, {1, unordered, none}));
  EXPECT_TRUE(check_consumer(assigns, {1, unordered, none}));
  EXPECT_FALSE(check_consumer(assigns, {1, unset, inherited}));
  EXPECT_TRUE(check_consumer(mixes, {1, unset, inherited}));
  EXPECT_FALSE(check_consumer(mixes, {1, unset, forced}));
  const queueing::GroupTerms terms{1'800'000'000'000, ordered, forced};
  EXPECT_EQ(queueing::GroupTerms::decode(terms.encode()), terms);
}

}  // namespace
}  // namespace gantry::pull_via_pop

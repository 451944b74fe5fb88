#include "doctor/conversion_advice.h"

#include <gtest/gtest.h>

namespace gantry::doctor {
namespace {

TEST(ConversionAdvice, FailsForBrokersThatCannotServeAConvertedGroup) {
  const controller::Properties rocksdb{{"popConsumerKVServiceEnable", "true"}};
  const std::pair<ConversionBroker, bool> cases[] = {
      {{"b", {}, "V5_3_3"}, false},
      {{"b", rocksdb, "V5_5_0"}, false},
      {{"b", rocksdb, "V5_3_3"}, true},
      {{"b", rocksdb, "V5_5_0", true}, true},
      {{"b", {{"popConsumerKVServiceEnable", "true"}, {"enableControllerMode", "true"}}, "V5_5_0"}, true},
      {{"b", {{"enableControllerMode", "true"}}, "V5_5_0", true}, false},
      {{"b", {}, "V4_9_8"}, true},
      {{"b", {}, "V5_0_0"}, true},
      {{"b", {}, "V5_1_0"}, false},
      {{"b", {{"timerWheelEnable", "false"}}, "V5_3_3"}, true},
  };
  for (const auto& [broker, fails] : cases) {
    Findings findings;
    advise_on_pop_modes(broker, findings);
    EXPECT_EQ(findings.failed(), fails) << broker.release;
  }
}

TEST(ConversionAdvice, FindsBothKindsOfCollidingRetryTopic) {
  const auto collides = [](const TopicsByGroup& topics, const char* second_names) {
    Findings findings;
    return advise_on_retry_topics({"b", {{"enableRetryTopicV2", second_names}}, {}}, "g", topics, findings);
  };
  EXPECT_TRUE(collides({{"g", {"t"}}, {"g_t", {}}}, "false"));
  EXPECT_TRUE(collides({{"g", {"a_b"}}, {"g_a", {"b"}}}, "false"));
  EXPECT_FALSE(collides({{"g", {"t"}}, {"g_u", {"t"}}}, "false"));
  EXPECT_FALSE(collides({{"g", {"t"}}, {"g_t", {}}}, "true"));
}

TEST(ConversionAdvice, WarnsOfClientsThatNameNoBroker) {
  const struct {
    const char* language;
    std::int32_t version;
    std::size_t warnings;
  } cases[] = {{"GO", 317, 1}, {"JAVA", 401, 1}, {"JAVA", 409, 0}, {"JAVA", 413, 1}, {"JAVA", 441, 0}};
  for (const auto& one : cases) {
    wire::ConsumerConnection group;
    wire::Connection& client = group.connection_set.emplace_back();
    client.language = one.language;
    client.version = one.version;
    Findings findings;
    advise_on_unnamed_broker(group, findings);
    EXPECT_EQ(findings.list().size(), one.warnings) << one.language << " " << one.version;
  }
}

TEST(ConversionAdvice, FailsForUnknownConsumersAndForAssignedQueues) {
  const auto fails = [](const std::optional<wire::ConsumerRunningInfo>& report) {
    Findings findings;
    advise_on_consumer({}, {}, report, findings);
    return findings.failed();
  };
  wire::ConsumerRunningInfo lite;
  lite.properties["pullThreadNums"] = "20";
  EXPECT_TRUE(fails(std::nullopt));
  EXPECT_TRUE(fails(lite));
  lite.subscription_set.emplace_back();
  EXPECT_FALSE(fails(lite));
}

}  // namespace
}  // namespace gantry::doctor

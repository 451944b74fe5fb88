#include "proxy/telemetry/missing_topics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gantry::proxy {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

void look_up_twice(MissingTopics& topics, std::string_view topic, std::int64_t now_ms = 0) {
  topics.not_found(topic, "10.0.0.1:5000", now_ms);
  topics.not_found(topic, "10.0.0.1:5001", now_ms);
}

TEST(MissingTopics, ARepeatedLookupNamesTheTopicAndItsLastClients) {
  MissingTopics topics;
  topics.not_found("payments", "10.0.0.1:5000", 0);
  EXPECT_THAT(topics.failing(0), IsEmpty());
  for (const char* client : {"10.0.0.2:1", "10.0.0.2:2", "[::1]:3", "10.0.0.4:4"})
    topics.not_found("payments", client, 30'000);
  const auto failing = topics.failing(30'000);
  ASSERT_EQ(failing.size(), 1U);
  EXPECT_EQ(failing[0].name, "payments");
  EXPECT_EQ(failing[0].lookups, 5U);
  EXPECT_THAT(failing[0].clients.hosts(), ElementsAre("10.0.0.2", "[::1]", "10.0.0.4"));
}

TEST(MissingTopics, ATopicIsDroppedWhenItIsFoundOrNoLongerLookedUp) {
  MissingTopics topics;
  look_up_twice(topics, "created");
  look_up_twice(topics, "abandoned");
  topics.found("created");
  EXPECT_EQ(topics.failing(MissingTopics::kKeptMs).size(), 1U);
  EXPECT_THAT(topics.failing(MissingTopics::kKeptMs + 1), IsEmpty());
  topics.not_found("abandoned", "10.0.0.1:5000", 2 * MissingTopics::kKeptMs);
  EXPECT_THAT(topics.failing(2 * MissingTopics::kKeptMs), IsEmpty());
}

TEST(MissingTopics, TopicsThatClientsLookUpByThemselvesAreNoFailure) {
  MissingTopics topics;
  for (const char* topic : {"%RETRY%billing", "%DLQ%billing", "TBW102", "RMQ_SYS_TRACE_TOPIC", "Shop_REPLY_TOPIC", ""})
    look_up_twice(topics, topic);
  EXPECT_THAT(topics.failing(0), IsEmpty());
}

TEST(MissingTopics, ATopicThatASendWouldCreateIsNoFailure) {
  MissingTopics topics;
  look_up_twice(topics, "new");
  topics.found("TBW102");
  EXPECT_THAT(topics.failing(0), IsEmpty());
  topics.not_found("TBW102", "10.0.0.1:5000", 0);
  EXPECT_EQ(topics.failing(0).size(), 1U);
}

TEST(MissingTopics, InventedNamesDoNotDisplaceATopicThatIsStillLookedUp) {
  MissingTopics topics;
  for (int i = 0; i < 1'000; ++i) {
    look_up_twice(topics, "invented-" + std::to_string(i), i);
    if (i % 100 == 0) topics.not_found("payments", "10.0.0.1:5000", i);
  }
  const auto failing = topics.failing(1'000);
  EXPECT_EQ(failing.size(), MissingTopics::kTopicsMax);
  EXPECT_EQ(failing.back().name, "payments");
  EXPECT_EQ(failing.back().lookups, 10U);
}

}  // namespace
}  // namespace gantry::proxy

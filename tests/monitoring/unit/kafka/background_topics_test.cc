#include "kafka/groups/background_topics.h"

#include <gmock/gmock.h>

namespace gantry::kafka {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

GroupLag group_reading(const std::set<std::string>& topics) {
  GroupLag group{"app", {}, {}};
  for (const std::string& topic : topics) group.partitions.push_back({{topic, 0}});
  return group;
}

TEST(BackgroundTopics, ARetryTopicIsNamedAfterAnotherTopicOfTheGroup) {
  for (const char* name : {"orders-retry", "orders-retry-0", "orders-retry-120000", "orders.retry.5m", "orders-dlt",
                           "orders.DLT", "orders_dlq", "orders-dead-letter"})
    EXPECT_TRUE(is_retry_topic(name, {"orders"})) << name;
  for (const char* name : {"orders-retry-300000-0", "orders-retry-300000-12", "orders.retry.5m.1"})
    EXPECT_TRUE(is_retry_topic(name, {"orders"})) << name;
  for (const char* name : {"orders-retry-1-eu", "orders-retry-2026-01-31", "orders-eu-dlt", "orders-dlt-1"})
    EXPECT_FALSE(is_retry_topic(name, {"orders"})) << name;
  for (const char* name : {"orders", "orders-retrying", "orders-retry-policies", "payments-retry", "orders-eu", "-dlt"})
    EXPECT_FALSE(is_retry_topic(name, {"orders"})) << name;
  EXPECT_THAT(find_background_topics(group_reading({"orders", "orders-dlt", "orders-retry"})),
              ElementsAre("orders-dlt", "orders-retry"));
  EXPECT_THAT(find_background_topics(group_reading({"orders-retry"})), IsEmpty());
}

TEST(BackgroundTopics, ATableIsACompactedInputBesideAStream) {
  GroupLag group = group_reading({"clicks", "products", "users"});
  group.is_compacted = {{"clicks", false}, {"products", true}, {"users", true}};
  EXPECT_THAT(find_background_topics(group), IsEmpty()) << "a plain consumer handles every record";
  group.is_streams = true;
  EXPECT_THAT(find_background_topics(group), ElementsAre("products", "users"));
  group.streams.subtopology_of = {{"clicks", 0}, {"products", 1}, {"users", 0}};
  EXPECT_THAT(find_background_topics(group), ElementsAre("users")) << "products has a sub-topology of its own";
  group.is_compacted["clicks"] = true;
  EXPECT_THAT(find_background_topics(group), IsEmpty()) << "there is no stream";
  group.is_compacted.erase("clicks");
  EXPECT_THAT(find_background_topics(group), IsEmpty()) << "the stream's settings are unknown";
}

TEST(BackgroundTopics, TheirListenersAreNoReplicasOnceTheTriggerNamesThem) {
  GroupLag group = group_reading({"orders", "orders-retry"});
  group.description->members = {{"a", "", false, {{"orders", 0}}},
                                {"a-retry", "", false, {{"orders-retry", 0}}},
                                {"b", "", false, {{"orders", 1}}},
                                {"b-retry", "", false, {}}};
  const std::set<std::string> named{"orders-retry"};
  EXPECT_EQ(to_topic_readings(group).front().consumers, 4);
  EXPECT_TRUE(to_topic_readings(group).back().background);
  EXPECT_EQ(to_topic_readings(group, 0, named).front().consumers, 2);
  EXPECT_EQ(to_topic_readings(group, 0, named).front().idle_consumers, 0);
  EXPECT_FALSE(to_topic_readings(group, 0, std::set<std::string>()).back().background);
  EXPECT_THAT(background_topics_of(group, group.topics()), IsEmpty());
  group.description->rebalancing = true;
  EXPECT_EQ(to_topic_readings(group, 0, named).front().consumers, std::nullopt);
}

}  // namespace
}  // namespace gantry::kafka

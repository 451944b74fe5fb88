// What becomes of POP's retries when their topic or group is deleted, or the group becomes ordered.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "pop_fixture.h"
#include "queueing/topic_names.h"

namespace gantry::broker {
namespace {

struct RetryFixture : PopFixture {
  static wire::PopMessageRequestHeader header_of(const std::string& group, const std::string& topic,
                                                 std::int64_t invisible_ms = 60'000) {
    auto header = pop_header(invisible_ms);
    header.consumer_group = group;
    header.topic = topic;
    return header;
  }

  std::int64_t stored_in(const std::string& topic) {
    const auto response = call(request::kGetMaxOffset, {{"topic", topic}, {"queueId", "0"}});
    return response.code == code::kSuccess ? std::stoll(std::string(response.fields.get("offset"))) : 0;
  }

  // Sends a message, and lets the group fail it, so that it waits in the retry topic.
  void add_retry(const std::string& group, const std::string& topic, const std::string& body) {
    const std::string retries = queueing::pop_retry_topic(topic, group);
    const std::int64_t before = stored_in(retries);
    send(topic, 0, body);
    auto header = header_of(group, topic, 1);
    header.max_messages = 1;
    ASSERT_EQ(pop(header).size(), 1U);
    ASSERT_TRUE(run_until([&] { return stored_in(retries) > before; }));
  }

  void delete_topic(const std::string& topic) {
    ASSERT_EQ(call(request::kDeleteTopicInBroker, {{"topic", topic}}).code, code::kSuccess);
  }

  void delete_group(const std::string& group, const std::string& cleans_offsets = "true") {
    ASSERT_EQ(call(request::kDeleteSubscriptiongroup, {{"groupName", group}, {"cleanOffset", cleans_offsets}}).code,
              code::kSuccess);
  }
};

TEST(PopRetries, ARecreatedTopicHasNone) {
  const std::string group(255, 'g'), topic(127, 't');
  for (const std::string_view steps : {"t", "tg", "gt", "kt", "rt", "tr"}) {
    SCOPED_TRACE(steps);
    RetryFixture f;
    f.add_retry(group, topic, "old");
    for (const char step : steps) {
      if (step == 't') f.delete_topic(topic);
      if (step == 'g') f.delete_group(group);
      if (step == 'k') f.delete_group(group, "false");
      if (step == 'r') f.restart();
    }
    f.send(topic, 0, "new");
    EXPECT_THAT(f.pop_bodies(f.header_of(group, topic)), testing::ElementsAre("new"));
  }
}

TEST(PopRetries, AGroupThatKeepsItsOffsetsKeepsThem) {
  RetryFixture f;
  f.add_retry("g", "t", "old");
  f.delete_group("g", "false");
  EXPECT_THAT(f.pop_bodies(f.pop_header()), testing::ElementsAre("old"));
}

TEST(PopRetries, ThoseOfSimilarNamesAreSpared) {
  for (const std::string other_group : {"g", "h"}) {
    RetryFixture f;
    f.add_retry("g", "orders", "deleted");
    f.add_retry(other_group, "big_orders", "spared");
    f.delete_topic("orders");
    EXPECT_EQ(f.stored_in("%RETRY%g_orders"), 0);
    EXPECT_THAT(f.pop_bodies(f.header_of(other_group, "big_orders")), testing::ElementsAre("spared"));
  }
}

TEST(PopRetries, ARetryTopicThatAnotherPairSharesIsKept) {
  RetryFixture f;
  f.send("orders", 0, "seen");
  ASSERT_EQ(f.pop(f.header_of("g_big", "orders")).size(), 1U);
  f.add_retry("g", "big_orders", "spared");
  f.delete_topic("orders");
  f.delete_group("g_big");
  EXPECT_THAT(f.pop_bodies(f.header_of("g", "big_orders")), testing::ElementsAre("spared"));
}

TEST(PopRetries, TheClassicRetryTopicOfAnotherGroupIsKeptAndSkipped) {
  RetryFixture f;
  f.add_retry("g", "t", "old");
  f.send("%RETRY%g_t", 0, "of group g_t");
  f.delete_topic("t");
  EXPECT_EQ(f.stored_in("%RETRY%g_t"), 2);
  f.send("t", 0, "new");
  EXPECT_THAT(f.pop_bodies(f.pop_header()), testing::ElementsAre("new"));
}

TEST(PopRetries, AnOrderedConsumerIsNotNotifiedOfThem) {
  RetryFixture f;
  f.add_retry("g", "t", "old");
  auto notification = f.notification_header();
  EXPECT_TRUE(f.has_message(notification));
  notification.order = true;
  EXPECT_FALSE(f.has_message(notification));
}

TEST(PopRetries, ALateOneDoesNotRewindAGroupThatHasBecomeOrdered) {
  RetryFixture f;
  f.send_all({"a"});
  const Popped unordered = f.pop(f.pop_header()).at(0);
  f.send_all({"b"});
  for (const Popped& message : f.pop(f.ordered_header("first"))) f.ack(message);
  ASSERT_EQ(f.committed(), 2);
  f.change(unordered, 1);
  ASSERT_TRUE(f.run_until([&] { return f.stored_in("%RETRY%g_t") == 1; }));
  EXPECT_EQ(f.committed(), 2);
}

TEST(OrderedPopStats, MessagesInFlightAreNotReady) {
  RetryFixture f;
  f.send_all({"a", "b", "c", "d", "e"});
  const auto in_flight_and_ready = [&] { return std::pair(f.pop_stats().pop_in_flight, f.pop_stats().pop_ready); };
  const std::vector<Popped> batch = f.pop(f.ordered_header("first"));
  EXPECT_THAT(in_flight_and_ready(), testing::Pair(2, 3));
  f.ack(batch.at(0));
  EXPECT_THAT(in_flight_and_ready(), testing::Pair(1, 3));
  f.restart();
  EXPECT_THAT(in_flight_and_ready(), testing::Pair(0, 4));
}

}  // namespace
}  // namespace gantry::broker

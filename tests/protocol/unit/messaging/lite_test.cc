#include "messaging/lite.h"

#include <gtest/gtest.h>

#include <utility>

namespace gantry::messaging {
namespace {

wire::Command lite_response(const std::vector<std::pair<std::string, int>>& queues_and_offsets,
                            std::string_view counts) {
  wire::Command response;
  response.fields.add("popTime", "1000");
  response.fields.add("invisibleTime", "60000");
  response.fields.add("orderCountInfo", counts);
  for (const auto& [queue, offset] : queues_and_offsets) {
    const std::string properties =
        fmt::format("INNER_MULTI_DISPATCH\x01{}\x02INNER_MULTI_QUEUE_OFFSET\x01{}\x02", queue, offset);
    EXPECT_TRUE(
        wire::encode_record(wire::MessageView{.body = "x", .topic = "t", .properties = properties}, response.body));
  }
  return response;
}

TEST(LitePop, ReadsTheAttemptsInEveryFormThatBrokersWrite) {
  const std::vector<std::pair<std::string_view, std::vector<int>>> cases{
      {"0;0;0;0", {1, 1, 1, 1}},
      {"2;1;0;3", {3, 2, 1, 4}},
      {"0 qo0%5 2;0;0", {3, 1, 1, 1}},
      {"0 qo0%6 1;0 qo0%5 2;4;4", {3, 2, 5, 5}},
      {"0 qo0%5 1;0 qo0%5 3", {2, 1, 4, 1}},
      {"", {1, 1, 1, 1}},
      {"x;-5;2147483647", {1, 1, 2147483647, 1}},
  };
  for (const auto& [counts, expected] : cases) {
    const auto response =
        lite_response({{"%LMQ%$t$a", 5}, {"%LMQ%$t$a", 6}, {"%LMQ%$t$b", 5}, {"%LMQ%$t$b", 6}}, counts);
    const auto messages = decode_lite_popped(response, "broker-a", "t");
    ASSERT_TRUE(messages);
    std::vector<int> attempts;
    for (const Popped& message : *messages) attempts.push_back(message.attempt);
    EXPECT_EQ(attempts, expected) << counts;
  }
}

TEST(LitePop, TheReceiptCarriesTheLiteTopicToTheAck) {
  const auto response = lite_response({{"%LMQ%$t$a", 5}}, "0");
  const std::string handle = encode_receipt(decode_lite_popped(response, "broker-a", "t")->front().receipt);
  EXPECT_EQ(handle, "0 1000 60000 999 0 broker-a 0 5 0 a");
  const wire::Command ack = ack_request({"g", "t", decode_receipt(handle).value()});
  EXPECT_EQ(ack.fields.get("liteTopic"), "a");
  EXPECT_EQ(ack.fields.get("offset"), "5");
  EXPECT_FALSE(decode_receipt(handle + "$b"));
}

TEST(LitePop, MessagesOfAnotherParentAreNotPassedOn) {
  EXPECT_EQ(decode_lite_popped(lite_response({{"%LMQ%$payroll$a", 0}}, "0"), "broker-a", "t").error().code,
            v2::FORBIDDEN);
}

TEST(LitePop, ADamagedResponseDeliversNothing) {
  EXPECT_FALSE(decode_lite_popped({}, "broker-a", "t"));
  auto response = lite_response({{"%LMQ%$t$a", 5}}, "0");
  response.body.pop_back();
  EXPECT_FALSE(decode_lite_popped(response, "broker-a", "t"));
}

TEST(LitePop, AGroupReadsOnlyItsOwnParent) {
  wire::SubscriptionGroupConfig group;
  EXPECT_EQ(check_lite_parent(group, "g", "t").error().code, v2::ILLEGAL_CONSUMER_GROUP);
  group.attributes["lite.bind.topic"] = "t";
  EXPECT_TRUE(check_lite_parent(group, "g", "t"));
  EXPECT_EQ(check_lite_parent(group, "g", "payroll").error().code, v2::ILLEGAL_TOPIC);
}

TEST(LitePop, AForgedReceiptCopiesNoMessageToTheDeadLetters) {
  wire::Command viewed;
  ASSERT_TRUE(wire::encode_record(wire::MessageView{.body = "secret", .topic = "payroll"}, viewed.body));
  EXPECT_EQ(own_dead_letter_request({"g", "t", {.lite_topic = "a"}}, viewed).error().code, v2::INVALID_RECEIPT_HANDLE);
}

TEST(LiteSubscription, NeedsValidNamesAndOffsets) {
  v2::SyncLiteSubscriptionRequest request;
  request.set_action(v2::PARTIAL_ADD);
  request.add_lite_topic_set("a");
  request.mutable_offset_option()->set_tail_n(3);
  EXPECT_EQ(subscription_change_of(request).value().offset_option.value_or(wire::LiteOffsetOption{}).value, 3);
  request.mutable_offset_option()->set_tail_n(-1);
  EXPECT_EQ(subscription_change_of(request).error().code, v2::BAD_REQUEST);
  request.add_lite_topic_set("$");
  EXPECT_EQ(subscription_change_of(request).error().code, v2::ILLEGAL_LITE_TOPIC);
}

}  // namespace
}  // namespace gantry::messaging

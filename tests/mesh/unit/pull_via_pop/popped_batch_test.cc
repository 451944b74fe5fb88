#include "pull_via_pop/popped_batch.h"

#include <gmock/gmock.h>

#include "wire/headers/pop.h"
#include "wire/message.h"

namespace gantry::pull_via_pop {
namespace {

constexpr std::int64_t kPopTimeMs = 77;

// A POP response with one message at offset 12 of queue 0. Properties are written as "NAME=VALUE;".
wire::Command popped(std::string_view topic, std::string properties, std::int32_t sys_flag = 0) {
  std::ranges::replace(properties, '=', wire::kNameValueSeparator);
  std::ranges::replace(properties, ';', wire::kPropertySeparator);
  wire::Command response;
  wire::encode_record(
      {.queue_offset = 12, .sys_flag = sys_flag, .body = "body", .topic = topic, .properties = properties},
      response.body)
      .value();
  wire::PopMessageResponseHeader header{.pop_time_ms = kPopTimeMs};
  header.start_offset_info = wire::encode_start_offsets({{wire::retry_kind_of(topic), 0, 10}});
  wire::encode_header(header, response.fields);
  return response;
}

wire::Command with_field(wire::Command response, std::string_view name, std::string_view value) {
  response.fields.set(name, value);
  return response;
}

Result<PoppedBatch> batch_of(const wire::Command& response) { return read_popped_batch(response, "g", {"b", 3, "t"}); }

TEST(PoppedBatch, GivesEachMessageTheReceiptThatAcknowledgesIt) {
  const std::string hidden =
      "POP_CK=" + wire::encode_receipt({4, kPopTimeMs, 0, 0, wire::RetryKind::retry_v2, "b", 0}) + ";";
  const std::string stale = "POP_CK=" + wire::encode_receipt({4, 5, 0, 0, wire::RetryKind::retry_v2, "b", 0}) + ";";
  const struct {
    std::string topic, properties, receipt_topic;
    std::int64_t start_offset;
    std::size_t redeliveries;
  } cases[] = {
      {"t", "", "t", 10, 0},
      {"t", stale, "t", 10, 0},
      {"t", hidden, "%RETRY%g+t", 4, 1},
      {"%RETRY%g_t", "", "%RETRY%g_t", 10, 1},
  };
  for (const auto& one : cases) {
    const PoppedBatch batch = batch_of(popped(one.topic, one.properties)).value();
    const Receipt& receipt = batch.receipts.at(0);
    EXPECT_EQ(std::tie(receipt.topic, receipt.handle.start_offset, batch.redeliveries),
              std::tie(one.receipt_topic, one.start_offset, one.redeliveries))
        << &one - cases;
    EXPECT_EQ(receipt.handle.queue_offset, 12);
  }
}

TEST(PoppedBatch, ReadsTheGroupsRetryTopicUnderEitherMark) {
  for (const wire::RetryKind mark : {wire::RetryKind::normal, wire::RetryKind::retry_v1}) {
    const auto response =
        with_field(popped("%RETRY%g", ""), "startOffsetInfo", wire::encode_start_offsets({{mark, 0, 7}}));
    EXPECT_EQ(read_popped_batch(response, "g", {"b", 0, "%RETRY%g"}).value().receipts.at(0).handle.start_offset, 7);
  }
}

TEST(PoppedBatch, TellsQueueZeroFromThePopRetryQueue) {
  const std::string starts =
      wire::encode_start_offsets({{wire::RetryKind::normal, 0, 3}, {wire::RetryKind::retry_v1, 0, 8}});
  for (const auto& [topic, start] : {std::pair("t", 3), std::pair("%RETRY%g_t", 8)}) {
    const PoppedBatch batch = batch_of(with_field(popped(topic, ""), "startOffsetInfo", starts)).value();
    EXPECT_EQ(batch.receipts.at(0).handle.start_offset, start);
  }
}

TEST(PoppedBatch, ARedeliveryLooksLikeItsOriginal) {
  const Receipt original = batch_of(popped("t", "UNIQ_KEY=id;")).value().receipts.at(0);
  EXPECT_NE(original.identity, 0U);
  for (const std::string topic : {"%RETRY%g_t", "%RETRY%g+t"}) {
    const PoppedBatch batch =
        batch_of(popped(topic, "UNIQ_KEY=id;1ST_POP_TIME=5;POP_CK=old;RETRY_TOPIC=" + topic + ";")).value();
    EXPECT_EQ(batch.receipts.at(0).identity, original.identity);
    EXPECT_EQ(batch.receipts.at(0).first_pop_time_ms, 5);
    std::vector<std::string> seen;
    wire::for_each_message(batch.records, [&](const wire::MessageView& message) {
      seen = {std::string(message.topic), std::to_string(message.queue_id),
              std::string(message.property("RETRY_TOPIC").value_or("none")),
              std::string(message.property("POP_CK").value_or("none"))};
    }).value();
    EXPECT_THAT(seen, testing::ElementsAre("t", "3", "t", "none"));
  }
}

TEST(PoppedBatch, DoesNotDeliverTheRetriesOfAnotherGroup) {
  const PoppedBatch batch = batch_of(popped("%RETRY%g_t", "RETRY_TOPIC=other;")).value();
  EXPECT_EQ(batch.foreign.size(), 1U);
  EXPECT_TRUE(batch.receipts.empty() && batch.records.empty());
}

TEST(PoppedBatch, CountsTheRepeatedMessagesOfAnOrderlyPop) {
  const std::string counts = wire::encode_order_counts({{.count = 2}, {.queue_offset = 12, .count = 2}});
  EXPECT_EQ(batch_of(with_field(popped("t", ""), "orderCountInfo", counts)).value().redeliveries, 1U);
}

TEST(PoppedBatch, RejectsWhatItCouldNotAcknowledge) {
  wire::Command truncated = popped("t", "");
  truncated.body.pop_back();
  const wire::Command cases[] = {
      truncated,
      popped("t", "", wire::sys_flag::kInnerBatch),
      with_field(popped("t", ""), "popTime", "soon"),
      with_field(popped("t", ""), "startOffsetInfo", "damaged"),
      with_field(popped("t", ""), "startOffsetInfo", wire::encode_start_offsets({{wire::RetryKind::normal, 1, 10}})),
  };
  for (const wire::Command& response : cases) EXPECT_FALSE(batch_of(response)) << &response - cases;
}

}  // namespace
}  // namespace gantry::pull_via_pop

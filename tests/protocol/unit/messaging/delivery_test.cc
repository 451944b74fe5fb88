#include "messaging/delivery.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "wire/codes.h"

namespace gantry::messaging {
namespace {

// `properties` are written as NAME=VALUE;
v2::SystemProperties delivered_with(std::string properties, std::string_view topic = "t") {
  std::ranges::replace(properties, '=', '\x01');
  std::ranges::replace(properties, ';', '\x02');
  v2::Message message;
  EXPECT_TRUE(convert_record({.body = "body", .topic = topic, .properties = properties}, message));
  EXPECT_EQ(message.user_properties_size(), 0);
  return message.system_properties();
}

TEST(Delivery, SystemPropertiesBecomeFields) {
  const auto system = delivered_with("UNIQ_KEY=id;UNIQ_KEY=later;TAGS=a;KEYS=k  l;__BORNHOST=h;TRACE_CONTEXT=c;");
  EXPECT_EQ(system.message_id(), "id");
  EXPECT_EQ(system.tag(), "a");
  EXPECT_THAT(system.keys(), testing::ElementsAre("k", "l"));
  EXPECT_EQ(system.born_host(), "h");
  EXPECT_EQ(system.trace_context(), "c");
  EXPECT_EQ(delivered_with("").born_host(), "0.0.0.0:0");
  EXPECT_EQ(to_ms(delivered_with("TIMER_DELAY_SEC=5;TIMER_OUT_MS=7000;").delivery_timestamp()), 7'000);
  EXPECT_EQ(delivered_with("RETRY_TOPIC=%RETRY%g_t;", "%DLQ%g").dead_letter_queue().topic(), "t");
}

TEST(Delivery, TheTypeFollowsFromTheProperties) {
  const std::pair<const char*, v2::MessageType> cases[] = {
      {"DELAY=0;", v2::NORMAL},
      {"DELAY=2;", v2::DELAY},
      {"TIMER_DELIVER_MS=5;", v2::DELAY},
      {"TRAN_MSG=true;", v2::TRANSACTION},
      {"__SHARDINGKEY=g;", v2::FIFO},
      {"__LITE_TOPIC=l;", v2::LITE},
      {"_SYS_MSG_PRIORITY_=0;", v2::PRIORITY},
      {"_SYS_MSG_PRIORITY_=high;", v2::NORMAL},
  };
  for (const auto& [properties, type] : cases) EXPECT_EQ(delivered_with(properties).message_type(), type) << properties;
}

// Offsets 5 and 6 of queue 1, and a retry that has failed twice.
wire::Command pop_response() {
  wire::Command response;
  response.fields.add("popTime", "1000");
  response.fields.add("invisibleTime", "60000");
  response.fields.add("reviveQid", "3");
  response.fields.add("restNum", "0");
  response.fields.add("startOffsetInfo", "0 1 4;0 2 90");
  const std::string own_receipt = fmt::format("POP_CK\x01{}\x02", "8 1000 60000 3 1 a 0 9");
  for (const wire::MessageView& record : {
           wire::MessageView{.queue_id = 1, .queue_offset = 5, .physical_offset = 50, .topic = "t"},
           wire::MessageView{.queue_id = 1, .queue_offset = 6, .physical_offset = 60, .topic = "t"},
           wire::MessageView{.physical_offset = 90, .reconsume_times = 2, .topic = "t", .properties = own_receipt},
       })
    EXPECT_TRUE(wire::encode_record(record, response.body));
  return response;
}

TEST(Delivery, EachPoppedMessageHasItsReceiptAndAttempt) {
  wire::Command response = pop_response();
  response.fields.add("orderCountInfo", "0 qo1%5 4;0 1 1");
  const std::vector<Popped> messages = decode_popped(response, "a").value();
  std::string shown;
  for (const Popped& message : messages)
    shown += fmt::format("{}: {}\n", encode_receipt(message.receipt), message.attempt);
  EXPECT_EQ(shown,
            "4 1000 60000 3 0 a 1 5 50: 5\n"
            "4 1000 60000 3 0 a 1 6 60: 2\n"
            "8 1000 60000 3 1 a 0 9 90: 3\n");
}

TEST(Delivery, ADamagedResponseDeliversNothing) {
  for (const char* field : {"popTime", "startOffsetInfo", "orderCountInfo"}) {
    wire::Command response = pop_response();
    response.fields.set(field, "?");
    EXPECT_FALSE(decode_popped(response, "a")) << field;
  }
  wire::Command response = pop_response();
  response.body.pop_back();
  EXPECT_FALSE(decode_popped(response, "a"));
}

TEST(Delivery, AClientRepeatsOnlyAChangeThatCanStillSucceed) {
  namespace rc = wire::response_code;
  const auto failure = [](std::int32_t result) { return changed_receipt({}, wire::make_response({}, result)).error(); };
  for (const std::int32_t result : {rc::kNoMessage, rc::kMessageIllegal, rc::kTopicNotExist})
    EXPECT_EQ(failure(result).code, v2::INVALID_RECEIPT_HANDLE) << result;
  EXPECT_EQ(failure(rc::kSystemError).code, v2::INTERNAL_SERVER_ERROR);
  EXPECT_EQ(failure(rc::kSuccess).code, v2::INTERNAL_SERVER_ERROR) << "it lacks the new receipt";
}

}  // namespace
}  // namespace gantry::messaging

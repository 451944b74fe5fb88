#include "pull_via_pop/returned_retries.h"

#include <gtest/gtest.h>

#include "wire/message.h"

namespace gantry::pull_via_pop {
namespace {

std::string record_with(std::string properties) {
  std::ranges::replace(properties, '=', wire::kNameValueSeparator);
  std::ranges::replace(properties, ';', wire::kPropertySeparator);
  wire::MessageView message;
  message.topic = "%RETRY%g_t";
  message.body = "body";
  message.properties = properties;
  message.reconsume_times = 2;
  message.sys_flag = wire::sys_flag::kTransactionCommit | 1;
  std::string record;
  wire::encode_record(message, record).value();
  return record;
}

TEST(ReturnedRetriesTest, KeepsTheMessageAndDropsWhatWouldHoldItBack) {
  const auto requests =
      returned_retries(record_with("KEYS=k;1ST_POP_TIME=5;DELAY=3;TRAN_MSG=true;RETRY_TOPIC=%RETRY%g_t;"), "g", "t");
  ASSERT_EQ(requests.value().size(), 1U);
  const wire::Command& send = requests->front();
  EXPECT_EQ(send.body, "body");
  EXPECT_EQ(send.fields.get("topic"), "%RETRY%g");
  EXPECT_EQ(send.fields.get("reconsumeTimes"), "2");
  EXPECT_EQ(send.fields.get("sysFlag"), "1");
  const std::string_view properties = send.fields.get("properties");
  EXPECT_EQ(wire::find_property(properties, "KEYS"), "k");
  EXPECT_EQ(wire::find_property(properties, "RETRY_TOPIC"), "t");
  EXPECT_FALSE(wire::find_property(properties, "DELAY") || wire::find_property(properties, "TRAN_MSG"));
}

TEST(ReturnedRetriesTest, LeavesOutAnotherGroupsRetriesAndRejectsDamagedRecords) {
  const std::string records = record_with("RETRY_TOPIC=other;") + record_with("1ST_POP_TIME=5;");
  EXPECT_EQ(returned_retries(records, "g", "t").value().size(), 1U);
  EXPECT_FALSE(returned_retries(records.substr(0, records.size() - 1), "g", "t"));
}

TEST(ReturnedRetriesTest, FailsInsteadOfLeavingOutAMessage) {
  EXPECT_FALSE(returned_retries(record_with("1ST_POP_TIME=5;"), "g", std::string(1, wire::kPropertySeparator)));
}

TEST(ReturnedRetriesTest, SendsARedeliveryBackUnderItsOwnTopic) {
  const struct {
    std::int32_t delay_level;
    const char *delay, *limit;
  } cases[] = {{0, "5", "7"}, {1, "1", "7"}, {-1, "5", "0"}};
  wire::ConsumerSendMsgBackRequestHeader send_back;
  send_back.group = "g";
  send_back.origin_msg_id = "id";
  send_back.max_reconsume_times = 7;
  for (const auto& one : cases) {
    send_back.delay_level = one.delay_level;
    const wire::Command send = corrected_send_back(record_with("1ST_POP_TIME=5;"), send_back).value();
    EXPECT_EQ(send.fields.get("reconsumeTimes"), "3");
    EXPECT_EQ(send.fields.get("maxReconsumeTimes"), one.limit);
    const std::string_view properties = send.fields.get("properties");
    EXPECT_EQ(wire::find_property(properties, "DELAY"), one.delay);
    EXPECT_EQ(wire::find_property(properties, "RETRY_TOPIC"), "t");
    EXPECT_EQ(wire::find_property(properties, "ORIGIN_MESSAGE_ID"), "id");
  }
  EXPECT_FALSE(corrected_send_back("damaged", send_back));
  EXPECT_FALSE(corrected_send_back(record_with("RETRY_TOPIC=other;"), send_back));
  send_back.group = "h";
  EXPECT_FALSE(corrected_send_back(record_with("1ST_POP_TIME=5;"), send_back));
}

TEST(ReturnedRetriesTest, CorrectsAStoredOrigin) {
  const std::string other = record_with("RETRY_TOPIC=other;");
  for (const std::string name : {"%RETRY%g_t", "%RETRY%g+t"}) {
    std::string records = record_with("1ST_POP_TIME=5;RETRY_TOPIC=" + name + ";");
    records += other;
    correct_origins(records, "g");
    EXPECT_EQ(records, record_with("1ST_POP_TIME=5;RETRY_TOPIC=t;") + other);
  }
}

}  // namespace
}  // namespace gantry::pull_via_pop

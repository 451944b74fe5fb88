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

}  // namespace
}  // namespace gantry::pull_via_pop

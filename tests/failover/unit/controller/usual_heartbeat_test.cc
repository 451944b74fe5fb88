#include "controller/heartbeats/usual_heartbeat.h"

#include <gtest/gtest.h>

#include "wire/bytes.h"
#include "wire/codes.h"
#include "wire/frame.h"
#include "wire/headers/controller.h"

namespace gantry::controller {
namespace {

constexpr std::string_view kJavaHeartbeat =
    R"({"code":904,"extFields":{"brokerId":"2","heartbeatTimeoutMills":"10000","electionPriority":"2147483647",)"
    R"("confirmOffset":"-1","clusterName":"c","epoch":"7","maxOffset":"123456789012345678","brokerAddr":"a:1",)"
    R"("brokerName":"set"},"flag":2,"language":"JAVA","opaque":12,"serializeTypeCurrentRPC":"JSON","version":479})";

std::string heartbeat_frame(std::string_view header) {
  std::string frame;
  wire::append_big(static_cast<std::uint32_t>(4 + header.size()), frame);
  wire::append_big(static_cast<std::uint32_t>(header.size()), frame);
  return frame.append(header);
}

std::string heartbeat_text(const Heartbeat& one) {
  return fmt::format("{} {} {} {} {} {} {} {}", one.cluster_name, one.broker_name, one.broker_id, one.address,
                     one.epoch, one.max_offset, one.timeout_ms, one.priority);
}

std::string read_the_general_way(std::string_view frame) {
  const auto command = wire::decode_frame(frame, {});
  if (!command || command->code != wire::request_code::kBrokerHeartbeat || command->flag != wire::Command::kOnewayFlag)
    return "another frame";
  const auto header = wire::decode_header<wire::BrokerHeartbeatRequestHeader>(command->fields);
  if (!header || !header->broker_id) return "invalid";
  const Heartbeat unset;
  return heartbeat_text({header->cluster_name, header->broker_name, *header->broker_id, header->broker_addr,
                         header->epoch.value_or(unset.epoch), header->max_offset.value_or(unset.max_offset),
                         header->heartbeat_timeout_ms.value_or(unset.timeout_ms),
                         header->election_priority.value_or(unset.priority)});
}

TEST(UsualHeartbeat, ReadsWhatApachesBrokersSend) {
  const std::string frame = heartbeat_frame(kJavaHeartbeat);
  EXPECT_EQ(heartbeat_text(read_usual_heartbeat(frame).value()), "c set 2 a:1 7 123456789012345678 10000 2147483647");
}

TEST(UsualHeartbeat, LeavesNamesOverTheLimitToTheHandler) {
  for (const std::string_view value : {R"("c")", R"("set")", R"("a:1")"}) {
    std::string header(kJavaHeartbeat);
    header.insert(header.find(value) + 1, 600, 'x');
    const std::string frame = heartbeat_frame(header);
    EXPECT_FALSE(read_usual_heartbeat(frame)) << value;
  }
}

TEST(UsualHeartbeat, AgreesWithTheGeneralWayAfterAnyChangeOfOneByte) {
  std::vector<std::string> headers;
  for (std::size_t at = 0; at < kJavaHeartbeat.size(); ++at) {
    headers.emplace_back(kJavaHeartbeat.substr(0, at));
    headers.push_back(headers.back() + '}');
    headers.push_back(std::string(kJavaHeartbeat).erase(at, 1));
    for (const char byte : std::string_view("\"\\,:{}-+09a \x01\xc3")) {
      headers.push_back(std::string(kJavaHeartbeat).insert(at, 1, byte));
      headers.push_back(std::string(kJavaHeartbeat).replace(at, 1, 1, byte));
    }
  }
  int taken = 0;
  for (const std::string& header : headers) {
    const std::string frame = heartbeat_frame(header);
    const auto heartbeat = read_usual_heartbeat(frame);
    if (!heartbeat) continue;
    ++taken;
    EXPECT_EQ(heartbeat_text(*heartbeat), read_the_general_way(frame)) << header;
  }
  EXPECT_GT(taken, 1'000);
}

}  // namespace
}  // namespace gantry::controller

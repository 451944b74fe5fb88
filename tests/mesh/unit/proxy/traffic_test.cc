#include "proxy/telemetry/traffic.h"

#include <gtest/gtest.h>

#include "wire/codes.h"

namespace gantry::proxy {
namespace {

struct TrafficTest : testing::Test {
  remoting::Request begin(const std::string& topic, std::int64_t now_us) {
    remoting::Request request;
    request.command = wire::make_request(wire::request_code::kSendMessage);
    request.reply = remoting::Reply(request.command, [](wire::Command&&) {});
    request.reply.came_at(now_us);
    traffic.begin(request, topic, "main");
    return request;
  }
  void send(const std::string& topic, std::int64_t now_us) { begin(topic, now_us).reply.send(0); }
  std::uint64_t requests(std::optional<std::string_view> topic = {}) const {
    std::uint64_t sum = 0;
    for (const auto& series : traffic.series()) sum += !topic || series.topic == topic ? series.requests : 0;
    return sum;
  }

  Traffic traffic;
};

TEST_F(TrafficTest, FewTopicsKeepTheirSeriesWhileIdle) {
  send("nightly", 0);
  send("new", 100 * Traffic::kIdleUs);
  EXPECT_EQ(requests("nightly"), 1);
}

TEST_F(TrafficTest, TopicsThatComeAndGoDoNotUseUpTheSeries) {
  constexpr std::int64_t kTopics = 3 * Traffic::kSeriesMax, kSecondUs = 1'000'000;
  const remoting::Request in_flight = begin("waiting", 0);
  for (std::int64_t n = 0; n < kTopics; ++n) {
    send("brief-" + std::to_string(n), n * kSecondUs);
    send("steady", n * kSecondUs);
  }
  EXPECT_LT(traffic.series().size(), 2 * Traffic::kSeriesKept);
  EXPECT_EQ(requests(Traffic::kOthers), 0);
  EXPECT_EQ(requests("steady"), kTopics);
  EXPECT_EQ(requests("waiting"), 1);
  EXPECT_EQ(requests(), 2 * kTopics + 1);
}

}  // namespace
}  // namespace gantry::proxy

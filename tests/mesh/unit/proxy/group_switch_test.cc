#include "proxy/admin/group_switch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/scope.h"
#include "pull_via_pop/switch_status.h"
#include "queueing/mode_record.h"
#include "unit/rocketmq/fake_cluster.h"

namespace gantry::rocketmq::fake {
namespace {

using queueing::ModeRecord;
using queueing::SwitchPhase;

// A broker whose consumers' proxies follow the record at once.
class GroupSwitchTest : public testing::Test {
 protected:
  GroupSwitchTest() {
    servers_.add_topic("%RETRY%g", 1);
    broker_.on(code::kGetConsumerRunningInfo, [this](remoting::Request& request) {
      most_in_flight_ = std::max(most_in_flight_, ++in_flight_);
      scope_.after(round_trip_, [this, held = std::move(request)]() mutable {
        --in_flight_;
        respond(held);
      });
    });
  }
  ~GroupSwitchTest() override { cluster_->stop(); }

  ModeRecord record() { return ModeRecord::decode(broker_.offsets[{"g", "%RETRY%g", queueing::kModeQueueId}]); }

  void respond(remoting::Request& request) {
    const std::string_view member = request.command.fields.get("clientId");
    seen_[record().phase].insert(record().written_ms);
    wire::ConsumerRunningInfo info;
    if (member != "direct") {
      info.properties[queueing::kSwitchField] =
          fmt::format("{} {} {}", record().encode(), record().mode == queueing::GroupMode::pop ? "pop" : "pull",
                      member == "stuck" ? "busy" : "settled");
      info.properties[pull_via_pop::kSwitchUncommittedProperty] = "0";
    }
    Broker::answer_body(request, wire::encode_body(info));
  }

  Result<std::size_t> run() {
    std::optional<Result<std::size_t>> result;
    asio::co_spawn(io_, proxy::run_group_switch(request_, cluster_),
                   [&](const std::exception_ptr&, Result<std::size_t> done) { result = std::move(done); });
    while (!result) io_.run_one();
    return *result;
  }

  asio::io_context io_{1};
  Servers servers_{io_};
  Broker& broker_ = servers_.add_broker("a");
  std::shared_ptr<Cluster> cluster_ = servers_.connect({}, 20s);
  proxy::SwitchRequest request_{"g", "pop"};
  std::chrono::milliseconds round_trip_{};
  int in_flight_ = 0, most_in_flight_ = 0;
  std::map<SwitchPhase, std::set<std::int64_t>> seen_;
  net::Scope scope_{io_};
};

TEST_F(GroupSwitchTest, ALargeGroupAtADistanceIsSwitchedAndItsRecordIsRenewedDuringASurvey) {
  for (int i = 0; i < 64; ++i) broker_.members["g"][fmt::format("pod-{}", i)] = nullptr;
  round_trip_ = 80ms;
  const auto consumers = run();
  ASSERT_TRUE(consumers) << consumers.error().message;
  EXPECT_EQ(*consumers, 64U);
  EXPECT_EQ(record().mode, queueing::GroupMode::pop);
  EXPECT_EQ(record().phase, SwitchPhase::serving);
  EXPECT_EQ(most_in_flight_, 2);
  EXPECT_GE(seen_[SwitchPhase::draining].size(), 2U);
  EXPECT_GE(seen_[SwitchPhase::releasing].size(), 2U);
}

TEST_F(GroupSwitchTest, AConsumerThatDoesNotDrainUndoesTheSwitch) {
  broker_.members["g"]["stuck"] = nullptr;
  request_.timeout = 200ms;
  const auto result = run();
  ASSERT_FALSE(result);
  EXPECT_THAT(result.error().message, testing::HasSubstr("\"stuck\" has not committed its messages in time"));
  EXPECT_EQ(record().mode, queueing::GroupMode::unset);
  EXPECT_EQ(record().phase, SwitchPhase::serving);
  EXPECT_FALSE(seen_.contains(SwitchPhase::releasing));
}

TEST_F(GroupSwitchTest, AConsumerWithoutAProxyStopsItBeforeAnyChange) {
  broker_.members["g"]["direct"] = nullptr;
  const auto result = run();
  ASSERT_FALSE(result);
  EXPECT_THAT(result.error().message, testing::HasSubstr("is not behind a proxy"));
  EXPECT_EQ(record(), ModeRecord());
}

}  // namespace
}  // namespace gantry::rocketmq::fake

// A controller that has just restarted at a new address, and leads. Broker 1 is the master of its only set.
#include "controller/elections/startup_grace.h"

#include <gtest/gtest.h>

#include "unit/controller/log_of_one.h"
#include "wire/codes.h"

namespace gantry::controller {
namespace {

class StartupGraceTest : public testing::Test {
 protected:
  static constexpr MonotonicMs kNever = 1'000'000;
  struct Broker {
    MonotonicMs finds_controller_at = 0;
    MonotonicMs dies_at = kNever;  // Without closing a connection.
    bool is_reachable = true;
    std::string set = "set";
  };

  void SetUp() override {
    log.lead(replica);
    replica.request(replication::ImportReplicaSet{"c", "set", 3, 1, 1, 1, {1, 2}, {{1, "a:1", ""}, {2, "a:2", ""}}},
                    [](const auto&) {});
    log.commit(replica);
  }

  static Heartbeat heartbeat_of(std::int64_t id) {
    return {.cluster_name = "c",
            .broker_name = "set",
            .broker_id = id,
            .address = id == 1 ? "a:1" : "a:2",
            .connection = static_cast<std::uint64_t>(id)};
  }

  // Returns the second at which the master lost its role, or -1 if it has kept it for three minutes.
  int deposed_at_s() {
    for (; now < 180'000; now += 20) {
      for (const auto& [id, broker] : brokers) {
        if (now % 1'000 != 0 || now >= broker.dies_at) continue;
        if (now >= broker.finds_controller_at) replica.heartbeat(heartbeat_of(id));
        if (now < relayed_until) replica.liveness().on_relayed(7, heartbeat_of(id), now, now);
      }
      while (!responses.empty() && responses.begin()->first <= now) responses.extract(responses.begin()).mapped()();
      replica.tick();
      log.commit(replica);
      grace.tick();
      if (replica.state().find("set")->master_id != 1) return static_cast<int>(now / 1'000);
    }
    return -1;
  }

  void call(const std::string& address, const wire::Command&, MonotonicMs timeout_ms, const BrokerResponse& done) {
    const Broker& broker = brokers.at(address == "a:1" ? 1 : 2);
    wire::Command response;
    response.code = wire::response_code::kSuccess;
    response.body = fmt::format(R"({{"clusterName":"c","brokerName":"{}","maxOffset":5}})", broker.set);
    if (broker.is_reachable && now < broker.dies_at) {
      responses.emplace(now + 20, [done, response] { done(response); });
    } else {
      responses.emplace(now + timeout_ms, [done] { done(fail(Errc::timeout, "no response")); });
    }
  }

  MonotonicMs now = 20;
  MonotonicMs relayed_until = 0;  // When the last controller that the brokers know is replaced.
  std::map<std::int64_t, Broker> brokers{{1, {.finds_controller_at = 36'000}}, {2, {.finds_controller_at = 5'000}}};
  std::multimap<MonotonicMs, std::function<void()>> responses;
  LogOfOne log;
  Replica replica{
      {.imported_timeout_ms = 10'000}, log, {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  StartupGrace grace{replica, std::bind_front(&StartupGraceTest::call, this)};
};

TEST_F(StartupGraceTest, AMasterThatWasNeverHeardStays) { EXPECT_EQ(deposed_at_s(), -1); }

TEST_F(StartupGraceTest, AMasterThatWasHeardOnlyThroughAReplacedControllerStays) {
  relayed_until = 15'000;
  brokers[1].finds_controller_at = 65'000;
  EXPECT_EQ(deposed_at_s(), -1);
}

TEST_F(StartupGraceTest, AMasterThatLooksTheControllersUpEveryTwoMinutesStays) {
  brokers[1].finds_controller_at = brokers[2].finds_controller_at = 125'000;
  EXPECT_EQ(deposed_at_s(), -1);
}

TEST_F(StartupGraceTest, AMasterStaysAlthoughTheLeaderReachesNoBroker) {
  brokers[1].is_reachable = brokers[2].is_reachable = false;
  EXPECT_EQ(deposed_at_s(), -1);
}

TEST_F(StartupGraceTest, AMasterThatDiesMeanwhileIsReplacedAfterOneRequestAndOneTimeout) {
  brokers[1].dies_at = 12'000;
  const int second = deposed_at_s();
  EXPECT_GE(second, 22);
  EXPECT_LE(second, 27);
}

TEST_F(StartupGraceTest, AnotherSetsBrokerAtTheAddressOfADeadMasterDoesNotKeepIt) {
  brokers[1] = {.finds_controller_at = kNever, .set = "other"};
  EXPECT_EQ(deposed_at_s(), 11);
}

TEST_F(StartupGraceTest, ADeadMasterOfAnUnreachableSetIsReplacedAtTheShorterLimit) {
  brokers[1].dies_at = 0;
  brokers[2].is_reachable = false;
  EXPECT_EQ(deposed_at_s(), 41);
}

TEST_F(StartupGraceTest, AMasterThatRespondsButNeverSendsAHeartbeatIsReplacedAtTheLongerLimit) {
  brokers[1].finds_controller_at = kNever;
  EXPECT_EQ(deposed_at_s(), 151);
}

TEST_F(StartupGraceTest, AMasterThatHasFoundThisControllerGetsOnlyItsTimeout) {
  brokers[1] = {.finds_controller_at = 0, .dies_at = 5'500};
  brokers[2].is_reachable = false;
  EXPECT_EQ(deposed_at_s(), 16);
}

}  // namespace
}  // namespace gantry::controller

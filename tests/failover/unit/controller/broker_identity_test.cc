// The leader's actions when another broker has taken over the address of a set's master.
#include "controller/elections/broker_identity.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/elections/handovers.h"
#include "controller/elections/planned_switches.h"
#include "controller/elections/queue_survey.h"
#include "controller/elections/replica_survey.h"
#include "unit/controller/log_of_one.h"
#include "wire/codes.h"

namespace gantry::controller {
namespace {

struct Occupant {
  const char* name;
  const char* cluster_name;
  const char* broker_name;
  int epoch;
  bool is_member = false;
  std::int32_t response_code = wire::response_code::kSuccess;
};

// The set has just been imported, so its master at a:1 is presumed alive without a heartbeat.
class ReusedAddressTest : public testing::TestWithParam<Occupant> {
 protected:
  void SetUp() override {
    log.lead(replica);
    replica.on_role_changed = [this](const auto&, bool) { handovers.begin(set()); };
    replica.request(
        replication::ImportReplicaSet{"c", "set", 4, 1, 7, 1, {1, 2}, {{1, "a:1", ""}, {2, "a:2", ""}, {3, "a:3", ""}}},
        [](const auto&) {});
    pass(1'000, [] {});
  }

  void pass(MonotonicMs ms, const std::function<void()>& tick) {
    for (const MonotonicMs until = now + ms; now < until; now += 20) {
      replica.heartbeat({.cluster_name = "c", .broker_name = "set", .broker_id = 2, .address = "a:2", .epoch = 7});
      for (const auto& respond : std::exchange(responses, {})) respond();
      replica.tick();
      log.commit(replica);
      tick();
    }
  }

  BrokerCall call() {
    return [this](const std::string& address, const wire::Command& request, MonotonicMs, const BrokerResponse& done) {
      const Occupant broker = address == "a:1" ? GetParam() : Occupant{"", "c", "set", 7};
      wire::Command response;
      response.code = broker.response_code;
      response.body =
          fmt::format(R"({{"clusterName":"{}","brokerName":"{}","maxOffset":5,"epochList":[{{"epoch":{}}}]}})",
                      broker.cluster_name, broker.broker_name, broker.epoch);
      received[address].push_back(request.code);
      responses.emplace_back([done, response] { done(response); });
    };
  }

  bool occupant_got_more_than_the_check() {
    EXPECT_FALSE(received["a:1"].empty());
    return std::ranges::any_of(received["a:1"],
                               [](auto code) { return code != wire::request_code::kGetBrokerEpochCache; });
  }
  const replication::ReplicaSet& set() const { return *replica.state().find("set"); }

  MonotonicMs now = 1'000;
  std::map<std::string, std::vector<std::int32_t>> received;
  std::vector<std::function<void()>> responses;
  LogOfOne log;
  Replica replica{{}, log, {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  Handovers handovers{replica, call()};
};

TEST_P(ReusedAddressTest, ANewLeaderPromotesOnlyTheMember) {
  pass(5'000, [this] { handovers.tick(true); });
  EXPECT_EQ(occupant_got_more_than_the_check(), GetParam().is_member);
}

TEST_P(ReusedAddressTest, AFailoverDemotesOnlyTheMemberAndChecksNoBrokerWithHeartbeats) {
  replica.master_shut_down("set", 7);
  pass(10'000, [this] {
    if (set().master_id != 1) handovers.tick(true);
  });
  ASSERT_EQ(set().master_id, 2);
  EXPECT_EQ(std::ranges::contains(received["a:1"], wire::request_code::kNotifyBrokerRoleChanged), GetParam().is_member);
  ASSERT_FALSE(received["a:2"].empty());
  EXPECT_EQ(received["a:2"].front(), wire::request_code::kNotifyBrokerRoleChanged);
}

TEST_P(ReusedAddressTest, APlannedSwitchReadsAndStopsOnlyTheMember) {
  PlannedSwitches switches(replica, call());
  switches.tick(true);
  switches.begin({.broker_name = "set", .successor = 2}, [](const auto&) {});
  pass(5'000, [&] { switches.tick(true); });
  EXPECT_EQ(occupant_got_more_than_the_check(), GetParam().is_member);
}

TEST_P(ReusedAddressTest, TheSurveysTakeTopicsAndQueuesOnlyFromTheMember) {
  ReplicaSurvey topics(replica, call());
  QueueSurvey queues(replica, call());
  pass(20'000, [&] {
    topics.tick();
    queues.tick();
  });
  EXPECT_EQ(occupant_got_more_than_the_check(), GetParam().is_member);
}

INSTANTIATE_TEST_SUITE_P(Occupants, ReusedAddressTest,
                         testing::Values(Occupant{"TheMember", "c", "set", 7, true},
                                         Occupant{"AnotherSet", "c", "other", 7},
                                         Occupant{"AnotherCluster", "other", "set", 7},
                                         Occupant{"AnotherLogWithTheSameNames", "c", "set", 3},
                                         Occupant{"ADenial", "c", "set", 7, false, wire::response_code::kNoPermission}),
                         [](const auto& one) { return one.param.name; });

}  // namespace
}  // namespace gantry::controller

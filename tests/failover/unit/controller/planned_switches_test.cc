// Planned switches whose brokers cannot be read or written. tests/failover/sim has those with stalls and lost leaders.
#include "controller/elections/planned_switches.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "unit/controller/log_of_one.h"

namespace gantry::controller {
namespace {

class PlannedSwitchTest : public testing::Test {
 protected:
  void SetUp() override {
    log.lead(replica);
    replica.request(replication::ImportReplicaSet{"c", "set", 3, 1, 1, 1, {1, 2}, {{1, "a:1", ""}, {2, "a:2", ""}}},
                    [](const auto&) {});
    pass(1'000);
  }

  void pass(MonotonicMs ms) {
    for (const MonotonicMs until = now + ms; now < until; now += 20) {
      replica.heartbeat({.cluster_name = "c", .broker_name = "set", .broker_id = 1, .address = "a:1"});
      replica.heartbeat({.cluster_name = "c", .broker_name = "set", .broker_id = 2, .address = "a:2"});
      if (now % round_trip_ms == 0) {
        for (const auto& send : std::exchange(responses, {})) send();
      }
      replica.tick();
      log.commit(replica);
      switches.tick(true);
    }
  }

  // Two idle brokers that accept no write.
  Result<wire::Command> respond(const std::string& address, std::int32_t code) {
    if (failure) return std::unexpected(*failure);
    wire::Command response;
    response.code = wire::response_code::kSuccess;
    stopped = stopped || code == wire::request_code::kNotifyBrokerRoleChanged;
    const bool is_master = address == "a:1" && !stopped;
    const int id = is_master || address == blocked ? 0 : 1;
    if (code == wire::request_code::kGetBrokerEpochCache) {
      response.body = fmt::format(R"({{"brokerName":"set","brokerId":{},"maxOffset":5}})", id);
    } else if (code == wire::request_code::kGetBrokerConfig) {
      response.body = fmt::format("brokerId={}\nbrokerRole={}\n", id, is_master ? "SYNC_MASTER" : "SLAVE");
    } else if (code == wire::request_code::kGetTopicStatsInfo && queue_ends.contains(address)) {
      response.body = R"({"offsetTable":{{"brokerName":"set","queueId":0,"topic":"t"}:{)" +
                      fmt::format(R"("minOffset":{0},"maxOffset":{0})", queue_ends.at(address)) + "}}}";
    } else if (code == wire::request_code::kUpdateAndCreateTopic) {
      response.code = wire::response_code::kNoPermission;
    } else {
      response.body = fmt::format(
          R"({{"topicConfigTable":{},"subscriptionGroupTable":{{}},"messageRequestModeMap":{{}},"offsetTable":{{3:{}}}}})",
          topics[address], delay_offsets[address]);
    }
    return response;
  }

  void begin(bool patient) {
    result.reset();
    switches.begin({"", "set", 3 - *set().master_id, patient}, [this](const auto& done) { result = done.value(); });
  }
  void begin_refusing(PlannedSwitches::Refusal refusal) {
    result.reset();
    switches.begin({.broker_name = "set", .successor = 2, .refuses = refusal},
                   [this](const auto& done) { result = done.value(); });
  }
  const replication::ReplicaSet& set() const { return *replica.state().find("set"); }

  MonotonicMs now = 1'000;
  MonotonicMs round_trip_ms = 20;
  std::optional<Error> failure;
  bool stopped = false;
  std::string blocked;  // The broker that never finishes becoming a slave.
  std::map<std::string, std::string> topics{{"a:1", "{}"}, {"a:2", "{}"}};
  std::map<std::string, int> delay_offsets;
  std::map<std::string, int> queue_ends;  // Of an empty queue.
  std::vector<std::function<void()>> responses;
  std::optional<PlannedSwitches::Switched> result;
  LogOfOne log;
  Replica replica{{}, log, {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  PlannedSwitches switches{
      replica,
      [this](const std::string& address, const wire::Command& request, MonotonicMs, const BrokerResponse& done) {
        responses.emplace_back([done, response = respond(address, request.code)] { done(response); });
        if (address == blocked && request.code == wire::request_code::kNotifyBrokerRoleChanged) responses.pop_back();
      }};
};

TEST_F(PlannedSwitchTest, AMasterThatCannotBeReadIsReplacedAtOnceWithAWarning) {
  for (const Error& error : {Error{Errc::unavailable, "refused"}, Error{Errc::timeout, "the connection closed"}}) {
    failure = error;
    const std::int32_t epoch = set().master_epoch;
    replica.request(replication::AlterSyncStateSet{"set", *set().master_id, epoch, set().sync_state_set_epoch, {1, 2}},
                    [](const auto&) {});
    pass(40);
    begin(true);
    pass(400);
    ASSERT_TRUE(result);
    EXPECT_EQ(set().master_epoch, epoch + 1);
    EXPECT_THAT(result->warnings, testing::ElementsAre(testing::HasSubstr("is unknown")));
  }
}

TEST_F(PlannedSwitchTest, ASuccessorThatCannotBeGivenATopicIsRefusedAndTheMasterIsNeverStopped) {
  topics["a:1"] = R"({"t":{}})";
  begin(false);
  pass(PlannedSwitches::kPrepareMaxMs + 1'000);
  ASSERT_TRUE(result);
  EXPECT_EQ(result->outcome.verdict, replication::Verdict::elect_master_failed);
  EXPECT_THAT(result->outcome.remark, testing::HasSubstr(R"(it lacks 1 topic ("t"))"));
  EXPECT_EQ(set().master_epoch, 1);
}

TEST_F(PlannedSwitchTest, ASwitchThatWouldRenumberAQueueIsRefusedUnlessTheLossIsAccepted) {
  topics["a:1"] = topics["a:2"] = R"({"t":{}})";
  queue_ends = {{"a:1", 100}, {"a:2", 0}};
  begin(false);
  pass(2'000);
  EXPECT_THAT(result.value().losses, testing::ElementsAre(testing::HasSubstr("send one message to each queue")));
  EXPECT_THAT(result.value().outcome.remark, testing::HasSubstr("send one message")) << "which mqadmin prints";
  EXPECT_FALSE(stopped);
  EXPECT_EQ(set().master_epoch, 1);
  begin_refusing(PlannedSwitches::Refusal::none);
  pass(2'000);
  EXPECT_THAT(result.value().warnings, testing::ElementsAre(testing::HasSubstr("begin again")));
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(PlannedSwitchTest, ASwitchBackToTheBrokerThatKnowsTheEndOfAQueueIsNoLoss) {
  topics["a:1"] = topics["a:2"] = R"({"t":{}})";
  queue_ends = {{"a:1", 0}, {"a:2", 100}};
  begin_refusing(PlannedSwitches::Refusal::possible_loss);
  pass(2'000);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(PlannedSwitchTest, ASwitchThatCannotBeCheckedIsRefusedOnRequest) {
  switches.tick(false);
  begin_refusing(PlannedSwitches::Refusal::possible_loss);
  EXPECT_THAT(result.value().losses, testing::ElementsAre(testing::HasSubstr("notifyBrokerRoleChanged")));
  switches.tick(true);
  failure = Error{Errc::unavailable, "refused"};
  begin_refusing(PlannedSwitches::Refusal::possible_loss);
  pass(400);
  EXPECT_THAT(result.value().losses, testing::ElementsAre(testing::HasSubstr("is unknown")));
  EXPECT_EQ(set().master_epoch, 1);
}

TEST_F(PlannedSwitchTest, WhatCannotBeWrittenIsAwaitedWhileTheMasterServes) {
  delay_offsets["a:1"] = 7;
  begin(true);
  pass(8'000);
  EXPECT_FALSE(stopped);
  switches.begin({"", "set", 2}, [](const auto& second) { EXPECT_EQ(second.error().code, Errc::unavailable); });
  delay_offsets = {{"a:1", 9}, {"a:2", 8}};
  pass(2'000);
  ASSERT_TRUE(result);
  EXPECT_EQ(set().master_id, 2);
  EXPECT_THAT(result->warnings, testing::ElementsAre(testing::HasSubstr("delivered twice")));
}

TEST_F(PlannedSwitchTest, AComparisonThatMakesProgressOutlastsItsLimitAndTheClientsTimeout) {
  round_trip_ms = 400;
  std::string table = R"({"t":{})";
  for (int number = 0; number < 1'200; ++number) table += fmt::format(R"(,"t{}":{{}})", number);
  topics["a:1"] = topics["a:2"] = table + "}";
  switches.begin({"", "set", 2}, [](const auto&) {});
  pass(PlannedSwitches::kResponseMs);
  EXPECT_FALSE(stopped);
  switches.await("set", [this](const auto& done) { result = done.value(); });
  pass(60'000);
  ASSERT_TRUE(result);
  EXPECT_EQ(result->outcome.master_id, 2);
}

TEST_F(PlannedSwitchTest, AMasterThatBlocksInItsStopIsNotAwaited) {
  blocked = "a:1";
  begin(false);
  pass(1'000);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(PlannedSwitchTest, TheMasterServesWhileItsSuccessorIsBlocked) {
  blocked = "a:2";
  begin(false);
  pass(30'000);
  EXPECT_FALSE(stopped);
  blocked.clear();
  pass(2'000);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(PlannedSwitchTest, MqadminDoesNotWaitForOffsetsThatCannotBeWritten) {
  delay_offsets["a:1"] = 7;
  begin(false);
  pass(1'000);
  EXPECT_EQ(set().master_id, 2);
}

}  // namespace
}  // namespace gantry::controller

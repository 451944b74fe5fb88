// A leader and three modelled brokers, all in sync at epoch 1, with broker 1 as the master.
#include "controller/elections/succession.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/elections/handovers.h"
#include "controller/membership/backup.h"
#include "unit/controller/log_of_one.h"
#include "wire/codes.h"

namespace gantry::controller {
namespace {

class SuccessionTest : public testing::Test {
 protected:
  static constexpr std::int32_t kV533 = 479;
  struct Broker {
    bool running = true;
    bool heartbeats = true;
    std::int32_t epoch = 1;
    std::int64_t offset = 100;
    std::int64_t growth = 0;  // Of the offset, with each heartbeat.
    bool acts_as_master = false;
  };

  void SetUp() override {
    log.lead(replica);
    replica.probe = [this](const std::string& address, const auto& done) {
      const Broker& broker = brokers[std::stoi(address.substr(2))];
      const BrokerSettings settings{.min_in_sync = 2, .acts_as_master = broker.acts_as_master, .broker_name = "set"};
      if (broker.running) responses.emplace_back([this, done, settings] { done(BrokerProfile{version, settings}); });
    };
    replica.on_role_changed = [this](const auto&, bool) { handovers.begin(set()); };
    replica.request(
        replication::ImportReplicaSet{
            "c", "set", 4, 1, 1, 1, {1, 2, 3}, {{1, "a:1", ""}, {2, "a:2", ""}, {3, "a:3", ""}}},
        [](const auto&) {});
    pass(15'000);
  }

  void pass(MonotonicMs ms) {
    for (const MonotonicMs until = now + ms; now < until; now += 20) {
      for (auto& [id, broker] : brokers) {
        if (!broker.running || !broker.heartbeats || now % 1'000 != 0) continue;
        const std::string address = "a:" + std::to_string(id);
        replica.heartbeat({.cluster_name = "c",
                           .broker_name = "set",
                           .broker_id = id,
                           .address = address,
                           .epoch = broker.epoch,
                           .max_offset = broker.offset += broker.growth,
                           .connection = static_cast<std::uint64_t>(id)});
      }
      for (const auto& respond : std::exchange(responses, {})) respond();
      replica.tick();
      log.commit(replica);
      handovers.tick(true);
    }
  }

  void call(const std::string& address, const wire::Command& request, MonotonicMs timeout_ms,
            const Handovers::Done& done) {
    if (request.code != wire::request_code::kGetBrokerConfig)
      requests.push_back(fmt::format("{} {}", address, request.code));
    if (!brokers[std::stoi(address.substr(2))].running) return time_out(now + timeout_ms, done);
    wire::Command response;
    response.code = wire::response_code::kSuccess;
    response.fields.add("masterHaAddress", "ha:1");
    responses.emplace_back([done, response] { done(response); });
  }
  void time_out(MonotonicMs at, const Handovers::Done& done) {
    if (now >= at) return done(fail(Errc::timeout, "no response"));
    responses.emplace_back([this, at, done] { time_out(at, done); });
  }

  void designate(std::int64_t id) {
    replica.request(
        replication::ElectMaster{
            .broker_name = "set", .reason = replication::ElectionReason::operator_designated, .broker_id = id},
        [](const auto&) {});
    pass(20);
  }
  const replication::ReplicaSet& set() const { return *replica.state().find("set"); }

  MonotonicMs now = 1'000;
  std::int32_t version = kV533;
  std::map<std::int64_t, Broker> brokers{{1, {}}, {2, {}}, {3, {}}};
  std::vector<std::function<void()>> responses;
  std::vector<std::string> requests;
  LogOfOne log;
  Replica replica{{.imported_timeout_ms = 5'000}, log, {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  Handovers handovers{replica, [this](const std::string& address, const wire::Command& request, MonotonicMs timeout_ms,
                                      const Handovers::Done& done) { call(address, request, timeout_ms, done); }};
};

TEST_F(SuccessionTest, KilledMasterIsReplacedWithoutWaitingForAHeartbeat) {
  pass(20);
  brokers[1].running = false;
  replica.connection_closed(1, true);
  pass(200);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(SuccessionTest, SlaveThatStoppedAfterTheMasterIsNotElected) {
  brokers[1].running = false;
  pass(5'000);
  brokers[2].running = false;
  pass(7'000);
  EXPECT_EQ(set().master_id, 3) << "before the stopped slave's own timeout";
  pass(7'000);
  EXPECT_EQ(set().master_epoch, 2);
}

TEST_F(SuccessionTest, LoneCandidateWaitsForASecondBrokerFromRocketMq540On) {
  version = kRocketMq540;
  brokers[1].running = brokers[2].running = false;
  pass(40'000);
  EXPECT_EQ(set().master_id, std::nullopt);
  EXPECT_EQ(replica.withheld_candidate("set"), 3);
  brokers[2] = {.offset = 900};
  pass(2'000);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(SuccessionTest, OperatorCanDesignateAWithheldCandidate) {
  version = kRocketMq540;
  brokers[1].running = brokers[2].running = false;
  pass(20'000);
  designate(3);
  EXPECT_EQ(set().master_id, 3);
}

TEST_F(SuccessionTest, UnheardMasterStaysWhileItReplicatesFromRocketMq540On) {
  version = kRocketMq540;
  brokers[1].heartbeats = false;
  brokers[2].growth = brokers[3].growth = 10;
  pass(60'000);
  EXPECT_EQ(set().master_epoch, 1);
  brokers[3].growth = 0;
  pass(5'000);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(SuccessionTest, ForceElectsAnOutOfSyncBrokerOnlyIfNoneInSyncIsAlive) {
  designate(2);
  const auto force = [this] {
    replica.force_master("", "set", 3, [](const auto&) {});
    pass(20);
  };
  force();
  EXPECT_EQ(set().master_id, 2);
  brokers[2].running = false;
  pass(15'000);
  EXPECT_EQ(set().master_id, std::nullopt);
  force();
  EXPECT_EQ(set().master_id, 3);
  EXPECT_TRUE(set().elections.back().unclean);
}

TEST_F(SuccessionTest, OldStateCatchesUpAndKeepsTheActingMaster) {
  brokers = {{1, {.epoch = 6, .offset = 505, .growth = 10}},
             {2, {.epoch = 6, .offset = 500, .growth = 10, .acts_as_master = true}},
             {3, {.epoch = 5, .offset = 9'000}}};
  pass(5'000);
  EXPECT_EQ(set().master_id, 2);
  EXPECT_GT(set().master_epoch, 6);
}

TEST_F(SuccessionTest, OldStateElectsNobodyWhileTwoBrokersAreMissing) {
  brokers[1].running = brokers[2].running = false;
  brokers[3].epoch = 6;
  pass(60'000);
  EXPECT_EQ(set().master_epoch, 1);
  EXPECT_EQ(replica.state_age(set()), StateAge::old);
}

TEST_F(SuccessionTest, HandoverNotifiesTheOldMasterThenTheNewOneThenTheSlaves) {
  designate(2);
  EXPECT_TRUE(handovers.holds("set", 3));
  pass(700);
  EXPECT_THAT(requests, testing::ElementsAre("a:1 1008", "a:2 1008", "a:2 906", "a:3 1008", "a:1 906", "a:3 906"));
  EXPECT_FALSE(handovers.holds("set", 3));
}

TEST_F(SuccessionTest, SilentOldMasterDoesNotHoldUpTheHandover) {
  brokers[1].running = false;
  designate(2);
  pass(2'500);
  EXPECT_THAT(requests, testing::Contains("a:3 906"));
}

TEST_F(SuccessionTest, NewLeaderResumesAHandover) {
  designate(2);
  replica.on_leadership({raft::Role::follower, 2, 3});
  pass(1'000);
  requests.clear();
  log.lead(replica, 3);
  pass(1'000);
  EXPECT_THAT(requests, testing::IsSupersetOf({"a:2 1008", "a:3 1008", "a:1 906", "a:3 906"}));
}

TEST_F(SuccessionTest, BackupRoundTripsAndRejectsEveryTruncationAndFlippedByte) {
  const Backup backup{"g", {"n0"}, {"h:1"}, 1, 7, 2, 5, replica.encode_state()};
  const std::string bytes = encode_backup(backup);
  ASSERT_TRUE(decode_backup(bytes).value() == backup);
  EXPECT_TRUE(*survivor_of(backup).value().state.find("set") == set());
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string damaged = bytes;
    damaged[at] ^= 1;
    EXPECT_FALSE(decode_backup(damaged)) << at;
    EXPECT_FALSE(decode_backup(std::string_view(bytes).substr(0, at))) << at;
  }
}

}  // namespace
}  // namespace gantry::controller

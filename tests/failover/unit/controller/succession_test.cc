// A leader and three modelled brokers, all in sync at epoch 1, with broker 1 as the master.
#include "controller/elections/succession.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "controller/elections/broker_watch.h"
#include "controller/elections/drain_claims.h"
#include "controller/elections/handovers.h"
#include "controller/elections/replica_survey.h"
#include "controller/elections/stall_watch.h"
#include "controller/membership/backup.h"
#include "replication/explanation.h"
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
    bool learner = false;
    bool listens = true;
    std::int64_t unreported = 0;  // Bytes that it has received since its last heartbeat.
    std::string topics = "{}";
    bool blocked = false;
    MonotonicMs response_ms = 0;  // To a probe.
    std::int64_t confirmed = -1;
  };

  void SetUp() override {
    log.lead(replica);
    replica.probe = [this](const std::string&, const std::string& address, const auto& done) {
      const Broker& broker = brokers[std::stoi(address.substr(2))];
      const BrokerSettings settings{.all_ack = all_ack,
                                    .min_in_sync = 2,
                                    .acts_as_master = broker.acts_as_master,
                                    .broker_name = "set",
                                    .async_learner = broker.learner,
                                    .blocked = broker.blocked};
      BrokerProfile profile{version, settings, LogPosition(broker.epoch, broker.offset + broker.unreported)};
      if (denies_probes) profile = {version};
      if (broker.running) respond_at(now + broker.response_ms, [done, profile] { done(profile); });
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
                           .connection = static_cast<std::uint64_t>(id),
                           .confirm_offset = broker.confirmed});
      }
      for (const auto& respond : std::exchange(responses, {})) respond();
      replica.tick();
      log.commit(replica);
      handovers.tick(true);
      for (const auto& tick : also_ticked) tick();
    }
  }

  void call(const std::string& address, const wire::Command& request, MonotonicMs timeout_ms,
            const BrokerResponse& done) {
    if (request.code != wire::request_code::kGetBrokerConfig &&
        request.code != wire::request_code::kGetBrokerEpochCache)
      requests.push_back(fmt::format("{} {}", address, request.code));
    if (!brokers[std::stoi(address.substr(2))].running) return time_out(now + timeout_ms, done);
    wire::Command response;
    response.code = wire::response_code::kSuccess;
    response.fields.add("masterHaAddress", "ha:1");
    if (request.code == wire::request_code::kGetAllConsumerOffset) {
      if (!returns_offsets) return time_out(now + timeout_ms, done);
      response.body = R"({"offsetTable":{"t@g":{0:20,1:7}}})";
    }
    if (request.code == wire::request_code::kUpdateConsumerOffset)
      requests.back() += fmt::format(" {}={}", request.fields.get("queueId"), request.fields.get("commitOffset"));
    responses.emplace_back([done, response] { done(response); });
  }
  void respond_at(MonotonicMs at, const std::function<void()>& respond) {
    responses.emplace_back([this, at, respond] { now >= at ? respond() : respond_at(at, respond); });
  }
  void time_out(MonotonicMs at, const BrokerResponse& done) {
    if (now >= at) return done(fail(Errc::timeout, "no response"));
    responses.emplace_back([this, at, done] { time_out(at, done); });
  }

  // For the parts that read brokers and the name server "ns:0".
  BrokerCall reader() {
    return [this](const std::string& address, const wire::Command& request, MonotonicMs, const BrokerResponse& done) {
      Result<wire::Command> response = wire::Command();
      response->code = wire::response_code::kSuccess;
      const Broker* broker = address == "ns:0" ? nullptr : &brokers[std::stoi(address.substr(2))];
      if (broker == nullptr) {
        response->body =
            fmt::format(R"({{"brokerMemberGroup":{{"cluster":"c","brokerName":"set","brokerAddrs":{}}}}})", registered);
      } else if (!broker->listens) {
        response = fail(Errc::unavailable, "Connection refused");
      } else if (request.code == wire::request_code::kGetBrokerConfig) {
        response->body =
            fmt::format("brokerName=set\nnamesrvAddr=ns:0\nminInSyncReplicas=2\nasyncLearner={}\nbrokerRole={}",
                        broker->learner, broker->acts_as_master ? "SYNC_MASTER" : "SLAVE");
      } else if (request.code == wire::request_code::kGetBrokerHaStatus) {
        response->body = ha_status;
      } else {
        response->body = fmt::format(R"({{"topicConfigTable":{}}})", broker->topics);
      }
      responses.emplace_back([done, response] { done(response); });
    };
  }

  void add_learner() {
    brokers[4] = {.learner = true};
    replica.request(replication::ApplyBrokerId{"c", "set", 4, "a:4;1"}, [](const auto&) {});
    pass(2'000);
  }

  // Queue 0 of topic t ends at 20, and at 0 on these brokers.
  void make_unfit(std::set<std::string, std::less<>> addresses) {
    short_queue.short_queues[{.topic = "t", .index = "0"}] = {.slave = 0, .master = 20};
    replica.find_comparison = [this, addresses](std::string_view, std::string_view address) {
      return addresses.contains(address) ? &short_queue : nullptr;
    };
  }

  void kill_master() {
    requests.clear();
    brokers[1].running = false;
    replica.connection_closed(1, true);
  }

  void restore() {
    const auto restored = as_unconfirmed(replica.state(), 1);
    replica.on_restore(log.next() - 1, replication::encode_snapshot(restored.value(), 1));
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
  bool all_ack = false;
  bool denies_probes = false;
  bool returns_offsets = true;
  QueueComparison short_queue;
  std::map<std::int64_t, Broker> brokers{{1, {}}, {2, {}}, {3, {}}};
  std::vector<std::function<void()>> responses;
  std::vector<std::string> requests;
  std::vector<std::function<void()>> also_ticked;
  std::string registered = R"({0:"a:1"})";
  std::string ha_status;
  LogOfOne log;
  Replica replica{{.imported_timeout_ms = 5'000}, log, {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  Handovers handovers{replica, [this](const std::string& address, const wire::Command& request, MonotonicMs timeout_ms,
                                      const BrokerResponse& done) { call(address, request, timeout_ms, done); }};
};

TEST_F(SuccessionTest, KilledMasterIsReplacedWithoutWaitingForAHeartbeat) {
  pass(20);
  brokers[1].running = false;
  replica.connection_closed(1, true);
  pass(200);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(SuccessionTest, ElectionUsesPresentOffsets) {
  brokers[2].offset = 200;
  pass(1'020);
  brokers[3].unreported = 2'000;
  brokers[1].running = false;
  replica.connection_closed(1, true);
  pass(200);
  EXPECT_EQ(set().master_id, 3);
}

TEST_F(SuccessionTest, LearnerDoesNotEndAWithheldElection) {
  version = kRocketMq540;
  add_learner();
  brokers[1].running = brokers[2].running = false;
  pass(40'000);
  EXPECT_EQ(set().master_id, std::nullopt);
  EXPECT_EQ(replica.withheld_candidate("set"), 3);
}

TEST_F(SuccessionTest, UncleanElectionPassesOverALearner) {
  add_learner();
  replica.allow_unclean_election(true);
  designate(2);
  brokers[4].offset = 900;
  brokers[2].running = false;
  pass(15'000);
  EXPECT_EQ(set().master_id, 1);
}

TEST_F(SuccessionTest, MasterThatRefusesConnectionsIsReplacedOnlyOnceItHasLeftTheNameServers) {
  BrokerWatch watch(replica, reader());
  also_ticked.emplace_back([&] { watch.tick(); });
  add_learner();
  EXPECT_TRUE(replica.is_learner(set(), 4));
  brokers[1].listens = false;
  pass(5'000);
  EXPECT_EQ(set().master_id, 1) << "a firewall could be the cause";
  registered = "{}";
  pass(1'000);
  EXPECT_EQ(set().master_id, 2);
}

class StoppingBrokerTest : public SuccessionTest {
 protected:
  void SetUp() override {
    SuccessionTest::SetUp();
    replica.probe = std::bind_front(&BrokerWatch::probe, &watch);
    also_ticked.emplace_back([&] { watch.tick(); });
    pass(2'000);
  }

  void close_all_ports() {
    for (auto& [id, broker] : brokers) broker.listens = false;
  }

  BrokerWatch watch{replica, reader()};
};

TEST_F(StoppingBrokerTest, BrokersThatStopTogetherKeepTheirSetAndTheFirstToReturnServes) {
  close_all_ports();
  registered = "{}";
  pass(5'000);
  replica.request(replication::ElectMaster{.broker_name = "set", .broker_id = 2}, [](const auto&) {});
  pass(4'000);
  EXPECT_EQ(set().master_id, std::nullopt);
  EXPECT_THAT(set().sync_state_set, testing::ElementsAre(1, 2, 3));
  for (auto& [id, broker] : brokers) {
    broker.running = false;
    replica.connection_closed(static_cast<std::uint64_t>(id), true);
  }
  pass(5'000);
  replica.request(
      replication::RegisterBroker{.cluster_name = "c", .broker_name = "set", .broker_id = 1, .address = "a:1"},
      [](const auto&) {});
  brokers[1].running = true;
  pass(3'000);
  EXPECT_EQ(set().master_id, 1) << "a starting broker does not listen either, and is in no name server";
}

TEST_F(StoppingBrokerTest, ASlaveBehindAFirewallIsElectedBeforeOneThatStops) {
  close_all_ports();
  registered = R"({3:"a:3"})";
  pass(3'000);
  EXPECT_EQ(set().master_id, 3);
}

TEST_F(SuccessionTest, SurveyReportsOnlyWhatASlaveKeepsLackingAndRemembersIt) {
  ReplicaSurvey survey(replica, reader());
  also_ticked.emplace_back([&] { survey.tick(); });
  brokers[1].topics = R"({"t":{}})";
  pass(12'000);
  EXPECT_THAT(survey.lacks(set()), testing::IsEmpty()) << "before the slaves' own copy";
  brokers[3].topics = brokers[1].topics;
  pass(5'000);
  const auto lacks = survey.lacks(set());
  ASSERT_EQ(lacks.size(), 1U);
  EXPECT_EQ(lacks[0].broker_id, 2);
  designate(2);
  ASSERT_TRUE(survey.inheritance(set()));
  EXPECT_TRUE(survey.inheritance(set())->entries.contains({.topic = "t"}));
}

class DroppedTopicsTest : public SuccessionTest {
 protected:
  void SetUp() override {
    SuccessionTest::SetUp();
    also_ticked.emplace_back([&] { survey.tick(); });
    brokers[1].topics = brokers[3].topics = R"({"t":{}})";
    pass(17'000);
    ASSERT_EQ(survey.lacks(set()).size(), 1U);
  }

  bool inherits(const std::string& topic) const {
    const MetadataPtr inheritance = survey.inheritance(set());
    return inheritance && inheritance->entries.contains({.topic = topic});
  }

  ReplicaSurvey survey{replica, reader()};
};

TEST_F(DroppedTopicsTest, ASlaveThatWasCompleteAtTheLastReadingInheritsToo) {
  designate(3);
  EXPECT_TRUE(inherits("t"));
}

TEST_F(DroppedTopicsTest, ASecondChangeOfMasterBeforeTheNextReadingInheritsToo) {
  designate(2);
  replica.request(replication::AlterSyncStateSet{"set", 2, set().master_epoch, set().sync_state_set_epoch, {1, 2}},
                  [](const auto&) {});
  pass(20);
  designate(1);
  ASSERT_EQ(set().master_id, 1);
  EXPECT_TRUE(inherits("t"));
}

TEST_F(DroppedTopicsTest, SlavesAreTrustedAgainAfterTwoCompleteReadings) {
  for (auto& [id, broker] : brokers) broker.topics = R"({"u":{}})";
  pass(15'000);
  EXPECT_THAT(survey.lacks(set()), testing::IsEmpty());
  EXPECT_TRUE(inherits("u"));
  EXPECT_FALSE(inherits("t")) << "it was deleted";
  brokers[3].listens = false;
  pass(31'000);
  EXPECT_TRUE(inherits("u")) << "a slave that does not respond is not complete";
  brokers[3].listens = true;
  pass(31'000);
  EXPECT_FALSE(survey.inheritance(set()));
}

TEST_F(SuccessionTest, ADrainClaimLastsUntilItsBrokerStopsOrItIsReleasedOrExpires) {
  DrainClaims claims(replica);
  also_ticked.emplace_back([&] { claims.tick(); });
  const auto conflict = [&](std::int64_t id) {
    return claims.claim({{"set", {id}}}).value_or(DrainClaims::Conflict{}).address;
  };
  EXPECT_EQ(conflict(2), "");
  EXPECT_EQ(conflict(2), "") << "the same drain again";
  EXPECT_EQ(conflict(3), "a:2");
  replica.connection_closed(2, true);
  brokers[2].running = false;
  pass(1'000);
  brokers[2].running = true;
  pass(2'000);
  EXPECT_EQ(conflict(3), "");
  claims.release({{"set", {3}}});
  EXPECT_EQ(conflict(1), "");
  pass(DrainClaims::kClaimMs);
  EXPECT_EQ(conflict(2), "");
}

TEST_F(SuccessionTest, StoppedMasterGetsItsRoleBackAlthoughASlaveSeemsAhead) {
  brokers[1].acts_as_master = true;
  brokers[2].unreported = 50;
  replica.stop_for_switch("set", 1, [](const auto&) {});
  pass(5'000);
  EXPECT_TRUE(set().stopped_for_switch());
  replica.on_leadership({raft::Role::follower, 2, 3});
  log.lead(replica, 3);
  pass(300);
  EXPECT_EQ(set().master_id, 1);
}

TEST_F(SuccessionTest, UnfitBrokerYieldsToOneWithAnEquallyLongLogAndIsNotCalledDead) {
  make_unfit({"a:2"});
  kill_master();
  pass(400);
  EXPECT_EQ(set().master_id, 3);
  EXPECT_THAT(replication::explain(set()),
              testing::IsSupersetOf({testing::StartsWith("  1: not alive"), testing::StartsWith("  2: passed over")}));
}

TEST_F(SuccessionTest, UnfitBrokerWithALongerLogWinsAndHasItsOffsetsLoweredBeforeItsNotice) {
  make_unfit({"a:2"});
  brokers[2].unreported = 1;
  kill_master();
  pass(1'000);
  EXPECT_EQ(set().master_id, 2);
  ASSERT_GE(requests.size(), 3);
  requests.resize(3);
  EXPECT_THAT(requests, testing::ElementsAre("a:2 43", "a:2 15 0=0", "a:2 1008"));
}

TEST_F(SuccessionTest, UnfitBrokersStillGiveAMasterAlthoughItDoesNotReturnItsOffsets) {
  make_unfit({"a:2", "a:3"});
  returns_offsets = false;
  kill_master();
  pass(400);
  EXPECT_EQ(set().master_id, 2);
  pass(2'000);
  EXPECT_THAT(requests, testing::Contains("a:2 1008"));
}

TEST_F(SuccessionTest, AsynchronousMasterThatWasAheadIsReplacedAndItsLossIsReported) {
  std::vector<std::int64_t> losses;
  replica.on_loss = [&](const auto&, std::int64_t bytes) { losses.push_back(bytes); };
  brokers[1].offset = 900;
  brokers[3].unreported = 50;
  pass(1'000);
  kill_master();
  pass(400);
  EXPECT_EQ(set().master_id, 3);
  EXPECT_THAT(losses, testing::ElementsAre(750));
}

TEST_F(SuccessionTest, WhatASynchronousMasterHadNotAcknowledgedIsNoLoss) {
  replica.on_loss = [](const auto&, std::int64_t bytes) { ADD_FAILURE() << bytes; };
  all_ack = true;
  brokers[1].offset = 900;
  pass(1'000);
  kill_master();
  pass(400);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(SuccessionTest, StoppedMasterThatIsBlockedYieldsToABrokerWithItsWholeLog) {
  replica.stop_for_switch("set", 1, [](const auto&) {});
  pass(20);
  brokers[1].blocked = true;
  brokers[1].unreported = brokers[3].unreported = 50;
  replica.end_switch("set");
  pass(1'000);
  EXPECT_EQ(set().master_id, 3);
}

TEST_F(SuccessionTest, StoppedMasterThatIsBlockedStaysIfOnlyItHasItsWholeLog) {
  replica.stop_for_switch("set", 1, [](const auto&) {});
  pass(20);
  brokers[1].blocked = true;
  brokers[1].unreported = 50;
  replica.end_switch("set");
  pass(1'000);
  EXPECT_EQ(set().master_id, 1);
}

TEST_F(SuccessionTest, StoppedMasterThatIsLostIsReplacedByTheLongestLog) {
  replica.stop_for_switch("set", 1, [](const auto&) {});
  pass(20);
  brokers[1].running = false;
  brokers[3].unreported = 50;
  replica.connection_closed(1, true);
  replica.end_switch("set");
  pass(2'000);
  EXPECT_EQ(set().master_id, 3);
}

TEST_F(SuccessionTest, RestoredStateNamesNoMasterUntilAllBrokersAreHeard) {
  brokers[2].running = brokers[3].running = false;
  pass(15'000);
  restore();
  replica.request(replication::ElectMaster{.broker_name = "set", .broker_id = 1}, [](const auto&) {});
  pass(60'000);
  EXPECT_EQ(set().master_id, std::nullopt);
  brokers[3] = {};
  pass(60'000);
  EXPECT_EQ(set().master_id, std::nullopt) << "the missing broker may have acknowledged messages alone";
  brokers[2] = {.epoch = 2};
  pass(15'000);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(SuccessionTest, BrokersThatWaitForARoleConfirmARestoreWithAHeartbeatEveryFiveSeconds) {
  MonotonicMs apart_ms = 0;
  for (auto& [id, broker] : brokers) broker.heartbeats = false;
  also_ticked.emplace_back([&] {
    for (const auto& [id, broker] : brokers) {
      const std::string address = "a:" + std::to_string(id);
      if ((now + (id * apart_ms)) % 5'000 == 0) replica.heartbeat({"c", "set", id, address, 1, 100});
    }
  });
  for (const MonotonicMs apart : {0, 200, 1'660}) {
    apart_ms = apart;
    restore();
    pass(12'000);
    EXPECT_TRUE(set().master_id) << "with heartbeats " << apart << " ms apart";
  }
}

TEST_F(SuccessionTest, RestoreDoesNotWaitForAnIdThatANewOneHasSuperseded) {
  replica.request(replication::ApplyBrokerId{"c", "set", 4, "a:3;2"}, [](const auto&) {});
  also_ticked.emplace_back([&] { replica.heartbeat({"c", "set", 4, "a:3", 1, 100}); });
  brokers[3] = {.heartbeats = false};
  pass(15'000);
  restore();
  pass(10'000);
  EXPECT_EQ(set().master_id, 1);
}

// Every broker has confirmed 300 bytes.
class ShortLogTest : public SuccessionTest {
 protected:
  void SetUp() override {
    SuccessionTest::SetUp();
    all_ack = true;
    replica.on_short_master = [this](const auto&, const ShortLog& elected) { alerted = elected.broker_id; };
    for (auto& [id, broker] : brokers) broker.offset = broker.confirmed = 300;
    pass(2'000);
  }

  void kill(const std::vector<std::int64_t>& ids) {
    for (const std::int64_t id : ids) {
      brokers[id].running = false;
      replica.connection_closed(static_cast<std::uint64_t>(id), true);
    }
    pass(3'000);
  }
  void start(std::int64_t id, std::int64_t offset) {
    brokers[id] = {.offset = offset, .confirmed = offset};
    pass(12'000);
  }
  void restart_controllers() {
    replica.on_leadership({raft::Role::follower, 2, 3});
    for (const auto& [id, broker] : brokers) replica.liveness().forget("c", "set", id);
    log.lead(replica, 3);
  }
  void replace_master_and_keep_it_as_placeholder() {
    kill({1});
    replica.write(command_to_alter(set(), {1, 2}), [](const auto&) {});
    pass(20);
  }

  std::int64_t alerted = 0;
};

TEST_F(ShortLogTest, TheLongestWinsWithAnAlertOnlyOnceAllAreBack) {
  kill({1, 2, 3});
  restart_controllers();
  start(1, 100);
  start(2, 200);
  designate(2);
  EXPECT_EQ(set().master_id, std::nullopt);
  EXPECT_EQ(replica.rejected_log("set").value().required, 300);
  start(3, 150);
  EXPECT_EQ(set().master_id, 2);
  EXPECT_EQ(alerted, 2);
}

TEST_F(ShortLogTest, APlaceholderWinsOnlyWithItsWholeLogAlsoUnderALeaderThatSawNothing) {
  replace_master_and_keep_it_as_placeholder();
  brokers[2].running = false;
  restart_controllers();
  pass(15'000);
  start(1, 299);
  EXPECT_EQ(set().master_id, std::nullopt);
  kill({1});
  start(1, 300);
  EXPECT_EQ(set().master_id, 1);
  EXPECT_EQ(alerted, 0);
}

TEST_F(ShortLogTest, AShortPlaceholderDoesNotPreventAForcedElection) {
  replace_master_and_keep_it_as_placeholder();
  kill({2});
  start(1, 100);
  replica.force_master("", "set", 3, [](const auto&) {});
  pass(20);
  EXPECT_EQ(set().master_id, 3);
}

TEST_F(ShortLogTest, AnUncleanElectionTakesTheLongestLiveLog) {
  replace_master_and_keep_it_as_placeholder();
  kill({2});
  start(1, 100);
  replica.allow_unclean_election(true);
  pass(3'000);
  EXPECT_EQ(set().master_id, 3);
}

TEST_F(ShortLogTest, WhatAForcedElectionHasDiscardedIsNoLongerRequired) {
  kill({1, 2, 3});
  start(1, 100);
  replica.force_master("", "set", 1, [](const auto&) {});
  pass(20);
  ASSERT_EQ(set().master_id, 1);
  for (auto& [id, broker] : brokers) broker = {.epoch = set().master_epoch, .offset = 120, .confirmed = 120};
  replica.write(command_to_alter(set(), {1, 2, 3}), [](const auto&) {});
  pass(2'000);
  kill({1});
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(ShortLogTest, SlavesOfAMasterThatDoesNotWaitForThemStillTakeOver) {
  all_ack = false;
  brokers[1].offset = brokers[1].confirmed = 900;
  pass(2'000);
  kill({1});
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(ShortLogTest, SlavesThatCannotBeReadStillTakeOver) {
  denies_probes = true;
  brokers[1].offset = brokers[1].confirmed = 900;
  pass(2'000);
  kill({1});
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(ShortLogTest, RunningSlavesThatCutOffPartOfAMessageHaveLostNothing) {
  brokers[2].offset = brokers[3].offset = 280;
  pass(2'000);
  kill({1});
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(ShortLogTest, ARestartWithinTheHeartbeatTimeoutIsNoticed) {
  replica.request(replication::RegisterBroker{"c", "set", 2, "a:2"}, [](const auto&) {});
  start(2, 100);
  kill({1, 3});
  EXPECT_EQ(set().master_id, std::nullopt);
}

// The master takes sends, and confirms none of them.
class StallTest : public SuccessionTest {
 protected:
  void SetUp() override {
    SuccessionTest::SetUp();
    pass(Handovers::kGiveUpAfterMs);
    also_ticked.emplace_back([&] { stalls.tick(remedies); });
    brokers[1] = {.growth = 10, .confirmed = 100};
  }

  // Both slaves report the master's whole log, while its heartbeats report a confirm offset that stands still.
  bool begins_a_switch(std::int64_t confirmed_by_connections) {
    brokers[2].growth = brokers[3].growth = 10;
    brokers[1].acts_as_master = true;
    ha_status = fmt::format(R"({{"master":true,"inSyncSlaveNums":2,"masterCommitLogMaxOffset":999,)"
                            R"("haConnectionInfo":[{{"inSync":true,"slaveAckOffset":{}}}]}})",
                            confirmed_by_connections);
    bool has_begun = false;
    for (int ticks = 0; ticks < 1'000 && !has_begun; ++ticks) {
      pass(20);
      has_begun = switches.in_progress("set");
    }
    return has_begun;
  }

  StallWatch::Remedies remedies;
  PlannedSwitches switches{replica, reader()};
  StallWatch stalls{replica, handovers, switches, reader()};
};

TEST_F(StallTest, ASlaveThatIsCutOffFromItsMasterAloneIsRemoved) {
  brokers[2].growth = 10;
  pass(13'000);
  EXPECT_THAT(set().sync_state_set, testing::ElementsAre(1, 2));
}

TEST_F(StallTest, OnlyAConnectionThatStillHoldsTheConfirmOffsetBackCausesASwitch) {
  EXPECT_FALSE(begins_a_switch(990)) << "the slave has caught up since the master's heartbeat";
  EXPECT_TRUE(begins_a_switch(100));
}

TEST_F(StallTest, WithoutRemediesAStallIsOnlyReported) {
  remedies = {.removes_slaves = false, .switches = false};
  EXPECT_FALSE(begins_a_switch(100));
  brokers[3].running = false;
  pass(30'000);
  EXPECT_THAT(set().sync_state_set, testing::SizeIs(3));
  EXPECT_THAT(stalls.stall(set()).value().stuck_slaves, testing::ElementsAre(3));
  remedies = {};
  pass(6'000);
  EXPECT_THAT(set().sync_state_set, testing::ElementsAre(1, 2));
}

TEST_F(StallTest, TheSetNeverShrinksBelowItsMinimum) {
  brokers[2].running = brokers[3].running = false;
  pass(60'000);
  EXPECT_THAT(set().sync_state_set, testing::SizeIs(3));
  EXPECT_THAT(stalls.stall(set()).value().stuck_slaves, testing::ElementsAre(2, 3));
}

TEST_F(StallTest, ASlaveThatIsSlowOrOnlyUnheardStays) {
  brokers[2].growth = 10;
  brokers[3].heartbeats = false;
  also_ticked.emplace_back([&] { brokers[1].confirmed += now % 5'000 == 0 ? 1 : 0; });
  pass(60'000);
  EXPECT_THAT(set().sync_state_set, testing::SizeIs(3));
  EXPECT_FALSE(stalls.stall(set()));
}

class RestoreUnderTrafficTest : public SuccessionTest, public testing::WithParamInterface<unsigned> {};

TEST_P(RestoreUnderTrafficTest, TheRunningMasterAndItsSlavesStayInWhateverOrderTheyAreHeard) {
  std::mt19937 random(GetParam());
  const auto below = [&](std::int64_t end) { return std::uniform_int_distribution<std::int64_t>(0, end - 1)(random); };
  all_ack = true;
  for (auto& [id, broker] : brokers) broker.heartbeats = false;
  restore();
  pass(15'000);
  const std::int64_t master = 1 + below(3);
  std::vector<std::int64_t> order{1, 2, 3};
  std::ranges::shuffle(order, random);
  also_ticked.emplace_back([&] {
    for (auto& [id, broker] : brokers) broker.offset = now - below(50);
  });
  for (const std::int64_t id : order) {
    brokers[id] = {.epoch = 5, .offset = now, .acts_as_master = id == master, .response_ms = below(2'900)};
    pass(20 * below(300));
  }
  pass(10'000);
  EXPECT_EQ(set().master_id, master);
  EXPECT_THAT(set().sync_state_set, testing::ElementsAre(1, 2, 3));
}

INSTANTIATE_TEST_SUITE_P(Seeds, RestoreUnderTrafficTest, testing::Range(0U, 30U));

TEST_F(SuccessionTest, RestoreKeepsNeitherALearnerNorASlaveThatIsBehind) {
  all_ack = true;
  add_learner();
  brokers[1].acts_as_master = true;
  brokers[1].growth = brokers[3].growth = brokers[4].growth = 10;
  pass(3'000);
  restore();
  pass(5'000);
  EXPECT_THAT(set().sync_state_set, testing::ElementsAre(1, 3));
}

TEST_F(SuccessionTest, RestoreWithUnreadableRolesKeepsTheRecordedMasterOfTheBrokersEpoch) {
  denies_probes = true;
  brokers = {{1, {.growth = 10}}, {2, {.offset = 105, .growth = 10}}, {3, {.growth = 10}}};
  restore();
  pass(5'000);
  EXPECT_EQ(set().master_id, 1);
}

TEST_F(SuccessionTest, RestoreElectsNobodyWhileAnUnknownMasterTakesSends) {
  denies_probes = true;
  for (auto& [id, broker] : brokers) broker = {.epoch = 5, .offset = 100 + id, .growth = 10};
  restore();
  pass(60'000);
  EXPECT_EQ(set().master_id, std::nullopt);
  for (auto& [id, broker] : brokers) broker.growth = 0;
  pass(5'000);
  EXPECT_EQ(set().master_id, 3);
}

TEST_F(SuccessionTest, OperatorCanConfirmARestoredState) {
  brokers[2].running = brokers[3].running = false;
  pass(15'000);
  restore();
  replica.force_master("", "set", 1, [](const auto&) {});
  pass(20);
  EXPECT_EQ(set().master_id, 1);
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
  requests.resize(6);  // The slaves are then woken until they are in sync.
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

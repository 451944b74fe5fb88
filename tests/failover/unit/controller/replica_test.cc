// What a replica does about the log and the heartbeats, with a log that commits what it is given as soon as it is told.
#include "controller/elections/replica.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "unit/controller/log_of_one.h"

namespace gantry::controller {
namespace {

using replication::ElectionReason;

// Of the set of all tests, as a request would ask for it.
replication::ElectMaster election_of(const Replica& replica, ElectionReason reason) {
  return std::get<replication::ElectMaster>(
      replica.with_facts(replication::ElectMaster{.broker_name = "set", .reason = reason}));
}

class ReplicaTest : public testing::Test {
 protected:
  void SetUp() override {
    log.lead(replica);
    replica.on_role_changed = [this](const replication::RoleChanged& change, bool) {
      changes.push_back(change.record.reason);
    };
  }
  void turn() {
    replica.flush();
    log.commit(replica);
  }
  void write(replication::Command command) {
    replica.write(std::move(command), [](const auto& applied) { ASSERT_TRUE(applied) << applied.error().message; });
    turn();
  }
  void heartbeat(std::int64_t id, std::uint64_t connection, std::string_view address) {
    Heartbeat heartbeat;
    heartbeat.cluster_name = "c";
    heartbeat.broker_name = "set";
    heartbeat.broker_id = id;
    heartbeat.address = address;
    heartbeat.connection = connection;
    replica.heartbeat(heartbeat);
  }
  void heartbeat(std::int64_t id, std::uint64_t connection) { heartbeat(id, connection, "a:" + std::to_string(id)); }
  void pass(std::int64_t ms) {
    for (const MonotonicMs until = now + ms; now < until; now += 20) {
      replica.tick();
      turn();
    }
  }
  // The slaves give the sign of life that an election waits for.
  void hear_slaves() {
    now += settings.candidate_delay_ms;
    for (const std::int64_t id : {2, 3}) heartbeat(id, 10 + static_cast<std::uint64_t>(id));
    replica.tick();
  }
  // Members 1 to 3, all in sync and heard, on connections 11 to 13; 1 is master at the epochs 1 and 2.
  void three_in_sync() {
    for (std::int64_t id = 1; id <= 3; ++id) {
      const std::string address = "a:" + std::to_string(id);
      write(replication::ApplyBrokerId{"c", "set", id, address + ";2"});
      heartbeat(id, 10 + static_cast<std::uint64_t>(id));
    }
    auto first = election_of(replica, ElectionReason::broker_asked);
    first.broker_id = 1;
    write(std::move(first));
    replication::AlterSyncStateSet alter;
    alter.broker_name = "set";
    alter.master_id = 1;
    alter.master_epoch = 1;
    alter.sync_state_set_epoch = 1;
    alter.sync_state_set = {1, 2, 3};
    alter.facts = replica.facts("set");
    write(std::move(alter));
  }
  static replication::RegisterBroker registration(std::int64_t id, std::string address) {
    return {.cluster_name = "c", .broker_name = "set", .broker_id = id, .address = std::move(address)};
  }
  void clean_living(std::int64_t id) {
    write(replication::CleanBrokerData{
        .cluster_name = "c", .broker_name = "set", .broker_ids = {id}, .clean_living_broker = true});
  }
  void elect_first() {
    write(replication::ApplyBrokerId{"c", "set", 1, "a:1;2"});
    auto election = election_of(replica, ElectionReason::broker_asked);
    election.broker_id = 1;
    write(std::move(election));
  }

  MonotonicMs now = 1'000;
  LogOfOne log;
  ReplicaSettings settings{.heartbeat_timeout_ms = 3'000};
  Replica replica{settings, log, {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  std::vector<ElectionReason> changes;
};

// A broker asks to be master and sends its first heartbeat only then.
TEST_F(ReplicaTest, GivenANewMasterThatHasSentNoHeartbeatYetThenItHasAFullTimeoutForItsFirst) {
  elect_first();
  ASSERT_THAT(changes, testing::ElementsAre(ElectionReason::broker_asked));
  pass(2'900);
  EXPECT_EQ(changes.size(), 1u) << "not judged before its time";
  pass(300);
  EXPECT_THAT(changes, testing::ElementsAre(ElectionReason::broker_asked, ElectionReason::expired));
  EXPECT_FALSE(replica.state().find("set")->master_id);
}

TEST_F(ReplicaTest, GivenANewMasterWhoseHeartbeatComesThenItStays) {
  elect_first();
  pass(1'000);
  for (int i = 0; i < 10; ++i) {
    replica.heartbeat({.cluster_name = "c",
                       .broker_name = "set",
                       .broker_id = 1,
                       .address = "a:1",
                       .timeout_ms = 3'000,
                       .connection = 7});
    pass(1'000);
  }
  EXPECT_EQ(changes.size(), 1u);
  EXPECT_EQ(replica.state().find("set")->master_id, 1);
}

// The audit alone would look at it after all other sets, which takes seconds when there are thousands.
TEST_F(ReplicaTest, GivenTheElectedIsLostWhileItsElectionIsUnderWayThenTheNextIsElectedAtOnce) {
  three_in_sync();
  replica.connection_closed(11, true);  // the master: 2 is proposed
  hear_slaves();
  replica.connection_closed(12, true);  // who is lost before it is committed
  log.commit(replica);
  EXPECT_EQ(replica.state().find("set")->master_id, 2);
  turn();
  EXPECT_NE(replica.state().find("set")->master_id, 2) << "without a tick of the clock";
}

TEST_F(ReplicaTest, GivenTheMasterIsCleanedThenAnotherIsElectedAtOnce) {
  three_in_sync();
  clean_living(1);
  hear_slaves();
  turn();
  EXPECT_THAT(changes, testing::ElementsAre(ElectionReason::broker_asked, ElectionReason::master_cleaned,
                                            ElectionReason::member_returned));
  EXPECT_EQ(replica.state().find("set")->master_id, 2);
}

TEST_F(ReplicaTest, GivenTheMasterIsStartedAnewElsewhereThenAnElectionIsHeldAtOnce) {
  three_in_sync();
  write(registration(1, "b:1"));
  hear_slaves();
  turn();
  EXPECT_THAT(changes, testing::ElementsAre(ElectionReason::broker_asked, ElectionReason::address_changed,
                                            ElectionReason::member_returned));
}

TEST_F(ReplicaTest, GivenTheMastersConnectionWhenWeClosedItThenItStaysMasterForTheRestOfItsTimeout) {
  elect_first();
  heartbeat(1, 11);
  replica.connection_closed(11, false);
  turn();
  pass(2'900);
  EXPECT_EQ(replica.state().find("set")->master_id, 1);
  heartbeat(1, 12);
  replica.connection_closed(12, true);
  turn();
  EXPECT_FALSE(replica.state().find("set")->master_id);
}

TEST_F(ReplicaTest, GivenStrangersThatFillTheBookThenMembersAreHeardAndTheStrangersForgottenInTime) {
  settings.brokers_max = 10;
  Replica small{settings, log, {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  log.lead(small);
  small.write(replication::ApplyBrokerId{"c", "set", 1, "a:1;2"}, [](const auto&) {});
  small.flush();
  log.commit(small);
  const auto beat = [&](std::string_view set, std::int64_t id) {
    small.heartbeat({.cluster_name = "c", .broker_name = set, .broker_id = id, .address = "a:1", .timeout_ms = 1'000});
    return small.liveness().alive("c", set, id, now);
  };
  for (std::int64_t id = 1; id <= 10; ++id) EXPECT_TRUE(beat("strangers", id));
  EXPECT_FALSE(beat("strangers", 11));
  EXPECT_EQ(small.heartbeats_refused(), 1u);
  EXPECT_TRUE(beat("set", 1));
  EXPECT_FALSE(beat("set", 2)) << "not a member";
  EXPECT_EQ(small.heartbeats_refused(), 2u);
  for (int i = 0; i < 1'000; ++i) {  // in steps: time that passes at once is one in which nobody could be heard
    now += Liveness::kForgottenAfterMs / 1'000 + 2;
    small.tick();
  }
  EXPECT_EQ(small.liveness().size(), 1u) << "the member, whoever is silent";
  EXPECT_TRUE(beat("strangers", 11));
}

// As after SIGSTOP, or when a virtual machine was moved: what the brokers sent meanwhile is read after the clock.
TEST_F(ReplicaTest, GivenALeaderThatStoodStillThenNobodyIsLostForWhatItCouldNotHear) {
  three_in_sync();
  pass(1'000);
  now += 12'000;
  pass(2'000);
  for (std::int64_t id = 1; id <= 3; ++id) heartbeat(id, 10 + static_cast<std::uint64_t>(id));
  pass(1'100);
  EXPECT_THAT(changes, testing::ElementsAre(ElectionReason::broker_asked));
  replica.connection_closed(11, true);  // none of then: a fact
  hear_slaves();
  turn();
  EXPECT_EQ(replica.state().find("set")->master_id, 2);
}

TEST_F(ReplicaTest, GivenALeaderThatStoodStillWhenABrokerIsCleanedFirstThenItIsStillTakenForAlive) {
  three_in_sync();
  pass(3'000);
  now += 12'000;
  std::string remark;
  replica.request(replication::CleanBrokerData{.cluster_name = "c", .broker_name = "set", .broker_ids = {3}},
                  [&](const auto& applied) { remark = applied->outcome.remark; });
  turn();
  EXPECT_THAT(remark, testing::HasSubstr("still alive"));
  EXPECT_TRUE(replica.state().find("set")->member(3));
}

// Java brokers give a connection up that has not answered for 3 s, and go on over another one.
TEST_F(ReplicaTest, GivenConnectionsThatBrokersClosedWhileTheLeaderStoodStillThenTheyHaveTheTimeToBeHeardOnOthers) {
  three_in_sync();
  pass(100);
  now += 4'000;
  replica.connection_closed(11, true);  // is read first
  turn();
  pass(500);
  heartbeat(1, 21);
  pass(9'000);
  EXPECT_THAT(changes, testing::ElementsAre(ElectionReason::broker_asked));
}

// A controller that hangs may read the registration of a broker's former life after that of its new one.
TEST_F(ReplicaTest, GivenAnOldRegistrationThatCameLateThenTheBrokerIsFoundWhereItIsOnceNobodyElseCanBeMeant) {
  three_in_sync();
  write(registration(3, "former:3"));
  const auto seconds = [&](int count) {
    for (int second = 0; second < count; ++second) {
      pass(1'000);
      for (std::int64_t id : {1, 2, 3}) heartbeat(id, 20 + static_cast<std::uint64_t>(id));
    }
  };
  seconds(2);
  EXPECT_EQ(replica.state().find("set")->address_of(3), "former:3");
  seconds(3);
  EXPECT_EQ(replica.state().find("set")->address_of(3), "a:3");
  EXPECT_TRUE(replica.liveness().alive("c", "set", 3, now));
}

// After a restart of all controllers a copy of the master's store may be there before its first heartbeat.
TEST_F(ReplicaTest, GivenANewLeaderWhenAMemberRegistersElsewhereThenTheOneThatIsKnownHasTheTimeToBeHeard) {
  three_in_sync();
  replica.on_leadership({raft::Role::follower, 2, 3});
  log.lead(replica, 3);
  replica.liveness().forget("c", "set", 1);  // as when this controller was started anew
  const auto moved = registration(1, "copy:1");
  std::optional<Error> refused;
  replica.request(moved, [&](const auto& applied) { refused = applied.error(); });
  ASSERT_TRUE(refused);
  EXPECT_THAT(refused->message, testing::HasSubstr("try again"));
  pass(3'000);
  bool done = false;
  replica.request(moved, [&](const auto& applied) { done = applied.has_value(); });
  turn();
  EXPECT_TRUE(done) << "it has really moved";
}

TEST_F(ReplicaTest, GivenALeaderThatStandsStillAgainAndAgainThenAMasterThatIsSilentIsStillReplaced) {
  three_in_sync();
  for (int second = 0; second < 11; ++second) {  // of its own time; 10 are the timeout
    now += 5'000;
    pass(1'000);
    heartbeat(2, 12);
    heartbeat(3, 13);
  }
  pass(20);
  EXPECT_NE(replica.state().find("set")->master_id, 1);
}

TEST_F(ReplicaTest, GivenRecentOverloadThenAMasterThatReconnectsStays) {
  three_in_sync();
  pass(100);
  for (const MonotonicMs until = now + 600; now < until; ++now) {
    for (std::int64_t id = 1; id <= 3; ++id) heartbeat(id, 10 + static_cast<std::uint64_t>(id));
  }
  pass(8'000);
  replica.connection_closed(11, true);
  turn();
  for (std::int64_t id = 1; id <= 3; ++id) heartbeat(id, 20 + static_cast<std::uint64_t>(id));
  pass(5'000);
  EXPECT_THAT(changes, testing::ElementsAre(ElectionReason::broker_asked));
}

// One pass over all sockets takes `round_ms`, and each broker is read once in it.
class OverloadedReplicaTest : public ReplicaTest, public testing::WithParamInterface<MonotonicMs> {
 protected:
  void round(const std::vector<std::int64_t>& alive, MonotonicMs relayed_until) {
    const MonotonicMs until = now + GetParam();
    now += 100;
    for (const std::int64_t id : alive) heartbeat(id, 10 + static_cast<std::uint64_t>(id));
    for (; now < until; now += 100)
      replica.heartbeat({.cluster_name = "c", .broker_name = "other", .address = "b:1", .connection = 99});
    replica.tick(relayed_until);
    turn();
  }
  std::optional<std::int64_t> master() const { return replica.state().find("set")->master_id; }
};

INSTANTIATE_TEST_SUITE_P(RoundMs, OverloadedReplicaTest, testing::Values(1'500, 4'000, 25'000));

TEST_P(OverloadedReplicaTest, GivenAHealthyMasterThenItIsNeverReplaced) {
  three_in_sync();
  pass(100);
  for (int i = 0; i < 40; ++i) round({1, 2, 3}, now);
  EXPECT_THAT(changes, testing::ElementsAre(ElectionReason::broker_asked));
}

// Two rounds prove its silence, and the third brings the candidate's sign of life.
TEST_P(OverloadedReplicaTest, GivenADeadMasterThenItIsReplacedWithinItsTimeoutAndThreeRounds) {
  three_in_sync();
  pass(100);
  round({1, 2, 3}, now);
  replica.connection_closed(11, true);
  for (const MonotonicMs until = now + 10'000 + 3 * GetParam(); now < until;) round({2, 3}, now);
  EXPECT_EQ(master(), 2);
}

TEST_P(OverloadedReplicaTest, GivenAMasterThatAnotherControllerMayHearThenItStaysUntilThatReportIsRead) {
  three_in_sync();
  pass(100);
  const MonotonicMs last_report = now;
  for (int i = 0; i < 40; ++i) round({2, 3}, last_report);
  EXPECT_EQ(master(), 1);
  round({2, 3}, now);
  round({2, 3}, now);  // With the candidate's sign of life.
  EXPECT_EQ(master(), 2);
}

TEST_P(OverloadedReplicaTest, GivenAMasterThatCannotConnectThenItsSilenceCountsFromTheLastOverflow) {
  three_in_sync();
  pass(100);
  for (int i = 0; i < 40; ++i) {
    round({2, 3}, now);
    replica.accept_queue_overflowed();
  }
  EXPECT_EQ(master(), 1);
  for (const MonotonicMs until = now + 10'000 + 3 * GetParam(); now < until;) round({2, 3}, now);
  EXPECT_EQ(master(), 2);
}

// Two processes with one id, as after copying a store.
TEST_F(ReplicaTest, GivenHeartbeatsOfAMembersIdFromAnotherAddressThenTheySayNothingOfTheMember) {
  three_in_sync();
  heartbeat(1, 99, "copy:1");
  EXPECT_EQ(replica.liveness().address("c", "set", 1, now), "a:1");
  replica.connection_closed(11, true);
  hear_slaves();
  turn();
  EXPECT_EQ(replica.state().find("set")->master_id, 2) << "the master is gone, whoever goes on under its id";
  heartbeat(1, 99, "copy:1");
  EXPECT_FALSE(replica.liveness().alive("c", "set", 1, now));
  write(registration(1, "copy:1"));
  heartbeat(1, 99, "copy:1");
  EXPECT_TRUE(replica.liveness().alive("c", "set", 1, now)) << "it has said that it is the member";
}

TEST_F(ReplicaTest, GivenACleanedMemberThenItsHeartbeatsOfBeforeAreForgotten) {
  three_in_sync();
  clean_living(3);
  EXPECT_FALSE(replica.liveness().alive("c", "set", 3, now));
  EXPECT_EQ(replica.liveness().size(), 2u);
}

TEST_F(ReplicaTest, GivenALogThatFailedThenWritesAndReadsAreRefusedWithTheReason) {
  replica.on_failed({Errc::corrupt, "the disk is broken"});
  std::vector<std::string> told;
  replica.write(replication::ApplyBrokerId{"c", "set", 1, "a:1;2"},
                [&](const auto& applied) { told.push_back(applied.error().message); });
  replica.read([&](const Result<void>& ready) { told.push_back(ready.error().message); });
  EXPECT_THAT(told, testing::ElementsAre("the disk is broken", "the disk is broken"));
  turn();
  EXPECT_FALSE(replica.state().find("set"));
}

TEST_F(ReplicaTest, GivenALeaderThatHasNotAppliedItsOwnTermYetThenItElectsNobody) {
  Replica fresh{settings, log, {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  fresh.on_leadership({raft::Role::leader, 1, 1});
  std::optional<Error> refused;
  fresh.write(election_of(replica, ElectionReason::operator_asked),
              [&](const auto& applied) { refused = applied.error(); });
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->code, Errc::unavailable);
}

TEST_F(ReplicaTest, GivenImportedSetsWhenAnotherLeaderFollowsThenTheirMastersKeepTheirTime) {
  replication::ImportReplicaSet import;
  import.cluster_name = "c";
  import.broker_name = "set";
  import.next_broker_id = 100;
  import.master_id = 1;
  import.master_epoch = 7;
  import.sync_state_set_epoch = 9;
  import.sync_state_set = {1};
  import.members = {{1, "a:1", ""}};
  write(import);
  replica.on_leadership({raft::Role::follower, 2, 3});
  replica.on_leadership({raft::Role::leader, 3, 1});
  log.lead(replica, 3);
  pass(100'000);
  EXPECT_EQ(replica.state().find("set")->master_id, 1) << "brokers look for other controllers every 2 min";
  pass(60'000);
  EXPECT_FALSE(replica.state().find("set")->master_id);
}

TEST_F(ReplicaTest, GivenABrokerHeardBeforeThatAsksToBeMasterThenItHasAFullTimeoutToBeHeardAgain) {
  write(replication::ApplyBrokerId{"c", "set", 1, "a:1;2"});
  heartbeat(1, 11);
  replica.connection_closed(11, true);  // started again
  auto election = election_of(replica, ElectionReason::broker_asked);
  election.broker_id = 1;
  write(std::move(election));
  ASSERT_EQ(replica.state().find("set")->master_id, 1);
  pass(2'900);
  EXPECT_EQ(replica.state().find("set")->master_epoch, 1);
}

TEST_F(ReplicaTest, GivenANewLeaderThenNobodyOutOfSyncIsElectedBeforeABrokersTimeoutHasPassed) {
  replica.allow_unclean_election(true);
  EXPECT_FALSE(election_of(replica, ElectionReason::operator_asked).unclean_allowed);
  pass(3'000);
  EXPECT_TRUE(election_of(replica, ElectionReason::operator_asked).unclean_allowed);
}

TEST_F(ReplicaTest, GivenANewLeaderThenNobodyIsCleanedForSilenceBeforeABrokersTimeoutHasPassed) {
  write(replication::ApplyBrokerId{"c", "set", 1, "a:1;2"});
  write(replication::ApplyBrokerId{"c", "set", 2, "b:1;2"});
  replication::CleanBrokerData clean{.cluster_name = "c", .broker_name = "set", .broker_ids = {1}};
  pass(2'900);
  std::optional<Error> refused;
  clean.facts = replica.facts("set");
  replica.write(clean, [&](const auto& applied) { refused = applied.error(); });
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->code, Errc::unavailable);
  EXPECT_THAT(refused->message, testing::HasSubstr("try again"));
  EXPECT_TRUE(replica.state().find("set")->member(1));
  clean.clean_living_broker = true;
  write(clean);
  EXPECT_FALSE(replica.state().find("set")->member(1)) << "asked for, whoever lives";
  pass(100);
  clean.clean_living_broker = false;
  clean.broker_ids = {2};
  clean.facts = replica.facts("set");
  write(clean);
  EXPECT_FALSE(replica.state().find("set"));
}

TEST_F(ReplicaTest, AMasterThatRegistersBeforeItIsHeardLosesItsEpoch) {
  elect_first();
  std::optional<replication::Outcome> response;
  replica.request(registration(1, "a:1"), [&](const auto& applied) { response = applied->outcome; });
  turn();
  ASSERT_TRUE(response);
  EXPECT_EQ(response->verdict, replication::Verdict::success);
  EXPECT_FALSE(response->master_id);
  EXPECT_EQ(replica.state().find("set")->master_epoch, 2);
}

TEST_F(ReplicaTest, ARegistrationOfARunningMasterOrOfASlaveChangesNothing) {
  three_in_sync();
  replica.connection_closed(13, true);
  for (const std::int64_t id : {1, 2, 3})
    replica.request(registration(id, "a:" + std::to_string(id)), [](const auto& applied) { ASSERT_TRUE(applied); });
  turn();
  EXPECT_EQ(replica.state().find("set")->master_id, 1);
  EXPECT_EQ(replica.state().find("set")->master_epoch, 1);
}

TEST_F(ReplicaTest, GivenItStopsThenWhoWaitsIsToldAndNothingMoreIsDone) {
  std::vector<Errc> told;
  replica.write(replication::ApplyBrokerId{"c", "set", 1, "a:1;2"},
                [&](const auto& applied) { told.push_back(applied.error().code); });
  replica.read([&](const Result<void>& ready) { told.push_back(ready.error().code); });
  replica.stop();
  replica.read([&](const Result<void>& ready) { told.push_back(ready.error().code); });
  EXPECT_THAT(told, testing::ElementsAre(Errc::timeout, Errc::unavailable, Errc::unavailable));
}

}  // namespace
}  // namespace gantry::controller

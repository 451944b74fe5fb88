// A leader and two followers that share heartbeats. Brokers 1 and 2 are in sync, and 1 is the master.
#include "controller/elections/heartbeat_relay.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "unit/controller/log_of_one.h"

namespace gantry::controller {
namespace {

class HeartbeatRelayTest : public testing::Test {
 protected:
  static constexpr raft::NodeId kLeader = 1;
  static constexpr MonotonicMs kFollowerClockOffset = 7'000'000;

  explicit HeartbeatRelayTest(MonotonicMs delay_ms = 0) : candidate_delay_ms(delay_ms) {}

  void SetUp() override {
    raft::Members members;
    for (raft::NodeId id = 1; id <= 3; ++id) members.list.push_back({id, "node:1", true});
    leader.on_members(members);
    leader.probe = [this](const std::string&, const std::string&, auto done) { probes.push_back(std::move(done)); };
    log.lead(leader);
    leader.request(replication::ImportReplicaSet{"c", "set", 3, 1, 1, 1, {1, 2}, {{1, "a:1", ""}, {2, "a:2", ""}}},
                   [](const auto&) {});
    pass(20);
  }

  static Heartbeat heartbeat_of(std::int64_t id) {
    return {.cluster_name = "c",
            .broker_name = "set",
            .broker_id = id,
            .address = id == 1 ? "a:1" : "a:2",
            .connection = static_cast<std::uint64_t>(id)};
  }
  void beat(std::int64_t id, raft::NodeId node) {
    if (node == kLeader) return leader.heartbeat(heartbeat_of(id));
    followers[node].on_heartbeat(heartbeat_of(id), now + kFollowerClockOffset);
  }
  void disconnect(std::int64_t id, raft::NodeId node) {
    reaches[id].erase(node);
    if (node == kLeader) return leader.connection_closed(heartbeat_of(id).connection, true);
    std::vector<LostBroker> ignored;
    followers[node].on_closed(heartbeat_of(id).connection, ignored);
  }
  void pass(MonotonicMs ms) {
    for (const MonotonicMs until = now + ms; now < until; now += 20) {
      for (const auto& [id, nodes] : reaches) {
        for (const raft::NodeId node : nodes) {
          if (now % 1'000 == 0) beat(id, node);
        }
      }
      for (const auto& done : std::exchange(probes, {})) done(BrokerProfile{});
      relay.tick();
      leader.tick(relay.complete_until());
      log.commit(leader);
    }
  }
  // Longer than the grace period of an imported master.
  void settle() { pass(15'000); }
  const replication::ReplicaSet& set() const { return *leader.state().find("set"); }

  const MonotonicMs candidate_delay_ms;
  MonotonicMs now = 1'000;
  std::map<std::int64_t, std::set<raft::NodeId>> reaches;  // The controllers that each broker sends heartbeats to.
  std::map<raft::NodeId, Liveness> followers;
  std::set<raft::NodeId> without_reports;
  std::size_t relayed = 0;
  std::vector<std::function<void(std::optional<BrokerProfile>)>> probes;
  LogOfOne log;
  Replica leader{{.imported_timeout_ms = 5'000, .candidate_delay_ms = candidate_delay_ms},
                 log,
                 {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  HeartbeatRelay relay{
      leader, kLeader, [this](const raft::Member& peer, const std::string& query, const HeartbeatRelay::Done& done) {
        if (without_reports.contains(peer.id)) return done(fail(Errc::unavailable, "not supported"));
        const auto report = followers[peer.id].report(*decode_heartbeat_query(query), now + kFollowerClockOffset);
        relayed += report.heartbeats.size();
        done(encode_heartbeat_report(report));
      }};
};

TEST_F(HeartbeatRelayTest, MasterStaysUntilItsLastConnectionCloses) {
  reaches = {{1, {2, 3}}, {2, {3}}};
  settle();
  disconnect(1, 2);
  pass(2'000);
  EXPECT_EQ(set().master_epoch, 1);
  disconnect(1, 3);
  pass(300);
  EXPECT_EQ(set().master_id, 2);
  EXPECT_EQ(set().elections.back().reason, replication::ElectionReason::connection_closed);
}

TEST_F(HeartbeatRelayTest, HungMasterIsReplacedAfterItsOwnTimeout) {
  reaches = {{1, {2}}, {2, {3}}};
  settle();
  reaches.erase(1);
  pass(9'800);
  EXPECT_EQ(set().master_id, 1);
  pass(400);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(HeartbeatRelayTest, CloseAtAFollowerDoesNotOverruleDirectHeartbeats) {
  reaches = {{1, {kLeader, 2}}, {2, {2}}};
  settle();
  disconnect(1, 2);
  settle();
  EXPECT_EQ(set().master_epoch, 1);
}

TEST_F(HeartbeatRelayTest, CloseAtTheLeaderCountsOnceTheOthersHaveLostTheMasterToo) {
  reaches = {{1, {kLeader, 2, 3}}, {2, {kLeader, 2, 3}}};
  settle();
  disconnect(1, kLeader);
  settle();
  EXPECT_EQ(set().master_epoch, 1);
  disconnect(1, 2);
  disconnect(1, 3);
  pass(300);
  EXPECT_EQ(set().master_id, 2);
}

class DefaultCandidateDelayTest : public HeartbeatRelayTest {
 protected:
  DefaultCandidateDelayTest() : HeartbeatRelayTest(ReplicaSettings().candidate_delay_ms) {}
};

// The kill comes just after a heartbeat, so only a probe can give the candidate's sign of life in time.
TEST_F(DefaultCandidateDelayTest, KilledMasterIsReplacedWithinHalfASecond) {
  reaches = {{1, {kLeader, 2, 3}}, {2, {kLeader, 2, 3}}};
  settle();
  ASSERT_EQ(now % 1'000, 20);
  for (const raft::NodeId node : {kLeader, raft::NodeId{2}, raft::NodeId{3}}) disconnect(1, node);
  pass(500);
  EXPECT_EQ(set().master_id, 2);
}

TEST_F(HeartbeatRelayTest, KilledMasterIsReplacedAlthoughAFollowerNeverReportsItsClose) {
  reaches = {{1, {kLeader, 2, 3}}, {2, {kLeader, 2, 3}}};
  settle();
  disconnect(1, kLeader);
  disconnect(1, 2);
  reaches.erase(1);
  pass(Liveness::kCloseGraceMs + 500);
  EXPECT_EQ(set().master_id, 2);
  EXPECT_EQ(set().elections.back().reason, replication::ElectionReason::connection_closed);
}

TEST_F(HeartbeatRelayTest, LateHeartbeatAtAFollowerDoesNotReviveAKilledMaster) {
  reaches = {{1, {kLeader}}, {2, {2}}};
  settle();
  disconnect(1, kLeader);
  pass(100);
  EXPECT_EQ(set().master_id, 2);
  beat(1, 2);
  pass(1'000);
  EXPECT_FALSE(leader.liveness().alive("c", "set", 1, now));
}

TEST_F(HeartbeatRelayTest, ClosingAConnectionThatNoLongerCarriesHeartbeatsChangesNothing) {
  reaches = {{1, {kLeader}}, {2, {2}}};
  settle();
  reaches[1] = {3};
  settle();
  disconnect(1, kLeader);
  pass(1'000);
  EXPECT_EQ(set().master_epoch, 1);
}

TEST_F(HeartbeatRelayTest, ReportsAreSparseOnlyWhileTheLeaderReceivesEveryBrokersHeartbeats) {
  const auto relayed_in_30_s = [this] {
    settle();
    relayed = 0;
    pass(30'000);
    return relayed;
  };
  reaches = {{1, {kLeader, 2, 3}}, {2, {kLeader, 2, 3}}};
  EXPECT_EQ(relayed_in_30_s(), 40U);
  reaches[1] = {2, 3};
  EXPECT_EQ(relayed_in_30_s(), 120U);
  reaches[1] = {kLeader, 2, 3};
  EXPECT_EQ(relayed_in_30_s(), 40U);
  EXPECT_EQ(set().master_epoch, 1);
}

TEST_F(HeartbeatRelayTest, AQueryAsksTheLastReleaseForFullPages) {
  const std::string query = encode_heartbeat_query({.after_revision = 7, .sparse = true});
  EXPECT_TRUE(decode_heartbeat_query(query).value().sparse);
  EXPECT_TRUE(query.ends_with("\1\1"));
}

TEST_F(HeartbeatRelayTest, PeerIsUsedOnceItIsUpgraded) {
  reaches = {{1, {2}}, {2, {3}}};
  without_reports = {3};
  settle();
  EXPECT_EQ(leader.liveness().alive_count(now), 1u);
  without_reports.clear();
  pass(1'100);
  EXPECT_EQ(leader.liveness().alive_count(now), 2u);
}

TEST_F(HeartbeatRelayTest, RelayedHeartbeatsAreNotReportedAgain) {
  reaches = {{1, {kLeader}}, {2, {2}}};
  settle();
  const HeartbeatReport report = leader.liveness().report({}, now);
  ASSERT_EQ(report.heartbeats.size(), 1u);
  EXPECT_EQ(report.heartbeats[0].broker_id, 1);
  EXPECT_EQ(leader.liveness().direct_count(now), 1u);
}

TEST_F(HeartbeatRelayTest, BacklogOfAStalledFollowerIsNotReported) {
  followers[2].stood_still(60'000, now + kFollowerClockOffset);
  beat(2, 2);
  pass(1'000);
  EXPECT_EQ(leader.liveness().alive_count(now), 0u);
}

TEST_F(HeartbeatRelayTest, LargeReportsArriveInPages) {
  const std::size_t brokers = HeartbeatReport::kPageSize + 1;
  for (std::size_t i = 0; i < brokers; ++i) {
    const std::string name = std::to_string(i);
    followers[2].on_heartbeat({.cluster_name = "c", .broker_name = name, .connection = i + 1},
                              now + kFollowerClockOffset);
  }
  pass(400);
  EXPECT_EQ(leader.liveness().alive_count(now), brokers);
  EXPECT_EQ(followers[2].report({}, now + kFollowerClockOffset).heartbeats.size(), HeartbeatReport::kPageSize);
}

TEST_F(HeartbeatRelayTest, PagesWithLongNamesFitIntoAFrame) {
  const std::string cluster(250, 'c');
  for (std::size_t i = 0; i < HeartbeatReport::kPageSize; ++i) {
    const std::string name = cluster + std::to_string(i);
    followers[2].on_heartbeat({.cluster_name = cluster, .broker_name = name, .connection = i + 1}, now);
  }
  EXPECT_LT(encode_heartbeat_report(followers[2].report({}, now)).size(), 8u << 20);
}

TEST(HeartbeatReportCodec, RoundTripsAndRejectsMalformedInput) {
  HeartbeatReport report{7, 3, {{"c", "set", 2, "a:2", 4, std::int64_t{1} << 40, 10'000, 5, 120, true, 9}}};
  const std::string bytes = encode_heartbeat_report(report);
  EXPECT_EQ(decode_heartbeat_report(bytes + "future fields").value().heartbeats, report.heartbeats);
  for (std::size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(decode_heartbeat_report(bytes.substr(0, size)));
  const std::string long_name(256, 'x');
  report.heartbeats[0].broker_name = long_name;
  EXPECT_FALSE(decode_heartbeat_report(encode_heartbeat_report(report)));
  report.heartbeats.assign(HeartbeatReport::kPageSize + 1, {});
  EXPECT_FALSE(decode_heartbeat_report(encode_heartbeat_report(report)));
  EXPECT_FALSE(decode_heartbeat_query(""));
}

}  // namespace
}  // namespace gantry::controller

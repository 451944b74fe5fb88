// Changes of master among modelled Apache brokers under load, while brokers stall or die and the controllers' leader changes.
#include <fmt/ranges.h>
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <list>

#include "controller/elections/broker_requests.h"
#include "controller/elections/broker_watch.h"
#include "controller/elections/handovers.h"
#include "controller/elections/planned_switches.h"
#include "controller/elections/stall_watch.h"
#include "sim/controller/apache_set.h"
#include "sim/seeds.h"
#include "unit/controller/log_of_one.h"
#include "wire/codes.h"

namespace gantry::sim {
namespace {

using controller::MonotonicMs;

struct SwitchTally {
  int switched = 0, given_up = 0, interrupted = 0;
  int lost_messages = 0, lost_metadata = 0;
  int kept_slaves = 0;
  int briefly_alone = 0;
  int incomplete_members = 0;  // Live members of the sync-state set that lacked an acknowledged message.
  int dropped_retries = 0;     // With the recommended haSendHeartbeatInterval.
  MonotonicMs longest_pause_ms = 0;
  MonotonicMs longest_read_pause_ms = 0;
  int not_serving = 0;  // Rounds after which the set did not recover, or the operator got no response.
};

enum class Faults : std::uint8_t {
  none,
  split_messages,
  stalls,
  death_in_switch,
  master_dies,
  two_die,
  log_end_lost,
  power_loss,
  slave_vanishes,
  slave_hangs
};
enum class Victim : std::uint8_t { master, successor, leader };

class SwitchWorld {
 public:
  // Without `checked`, the successor is elected at once, as the Java controller does it.
  SwitchWorld(std::uint64_t seed, bool checked, SwitchTally& tally) : random_(seed), checked_(checked), tally_(tally) {
    log_.lead(replica_, term_);
    replica_.probe = [this](const std::string&, const std::string& address, const auto& done) { probe(address, done); };
    replica_.on_role_changed = [this](const auto&, bool) { handovers_.begin(set(), switches_.inheritance("set")); };
    replication::ImportReplicaSet imported{"c", "set", 5, 1, 1, 1, {1, 2, 3}};
    for (const auto& [id, broker] : brokers_.brokers) imported.members.push_back({id, fmt::format("a:{}", id), ""});
    replica_.request(std::move(imported), [](const auto&) {});
    replica_.flush();
    log_.commit(replica_);
    pass(11'000);
  }

  void round(Faults faults) {
    report_ms_ = faults == Faults::stalls ? 20'000 : 100;
    brokers_.splits_messages = faults != Faults::none;
    brokers_.open_transaction = draw(3) == 0;
    pass(draw(13'000));
    if (faults == Faults::master_dies || faults == Faults::two_die) return crash(faults);
    if (faults == Faults::log_end_lost) return lose_placeholders_log_end();
    if (faults == Faults::power_loss) return lose_power();
    if (faults == Faults::slave_vanishes || faults == Faults::slave_hangs) return silence_slave(faults);
    ModelBroker& old_master = brokers_.brokers.at(*set().master_id);
    for (auto count = 1 + draw(12); count > 0; --count) brokers_.add_metadata(old_master, ++number_);
    const ModelBroker before = old_master;
    const std::int64_t successor = 1 + ((old_master.id + draw(2)) % 3);
    bool responded = false;
    switches_.begin({"", "set", successor, true}, [&](const Result<controller::PlannedSwitches::Switched>& result) {
      responded = true;
      const bool switched = result && result->outcome.verdict == replication::Verdict::success;
      ++(switched ? tally_.switched : result ? tally_.given_up : tally_.interrupted);
      EXPECT_TRUE(!switched || set().master_id == successor);
    });
    if (faults == Faults::stalls) inject_faults(successor);
    if (faults == Faults::death_in_switch) kill_any();
    if (!recovers(responded)) return;
    const ModelBroker& master = brokers_.brokers.at(*set().master_id);
    tally_.lost_metadata +=
        before.topics != master.topics || before.groups != master.groups || before.offsets != master.offsets;
  }

  // Kills the victim once that many requests of a switch from broker 1 to broker 2 have been sent. Returns false if the
  // switch and its handover needed fewer.
  bool interrupt_switch(Victim victim, int requests) {
    report_ms_ = 20'000;
    add_groups_with_obsolete_offsets();
    const ModelBroker before = brokers_.brokers.at(1);
    bool responded = false;
    requests_left_ = requests;
    switches_.begin({"", "set", 2, true}, [&](const auto&) { responded = true; });
    const auto has_ended = [&] { return responded && set().master_id && set().in_sync(3); };
    while (requests_left_ > 0 && !has_ended()) pass(20);
    if (requests_left_ > 0) return false;
    if (victim == Victim::leader) {
      exchanges_.clear();
      replica_.on_leadership({raft::Role::follower, ++term_, 2});
      pass(1'000);
      EXPECT_GE(brokers_.brokers.at(2).groups.size() + 1, before.groups.size()) << "one group is rebuilt at a time";
      log_.lead(replica_, ++term_);
    } else {
      kill(brokers_.brokers.at(victim == Victim::master ? 1 : 2));
    }
    pass(15'000);
    EXPECT_TRUE(set().master_id && !brokers_.brokers.at(*set().master_id).dead) << "a live broker has taken over";
    if (!recovers(responded)) return true;
    const ModelBroker& master = brokers_.brokers.at(*set().master_id);
    tally_.lost_metadata += before.groups != master.groups;
    for (const auto& offset : before.offsets) tally_.lost_metadata += !master.offsets.contains(offset.key());
    return true;
  }

 private:
  struct Exchange {
    std::string address;
    wire::Command request;
    MonotonicMs arrives = 0, expires = 0;
    controller::BrokerResponse done;
  };

  MonotonicMs draw(MonotonicMs below) {
    return static_cast<MonotonicMs>(random_() % static_cast<std::uint64_t>(below));
  }
  const replication::ReplicaSet& set() const { return *replica_.state().find("set"); }

  bool serving() const {
    const auto stalls = [this](const auto& entry) { return brokers_.stalled(entry.second); };
    return std::ranges::none_of(brokers_.brokers, stalls) && set().master_id && set().sync_state_set.size() == 3 &&
           !handovers_.progress("set") && brokers_.brokers.at(*set().master_id).epoch == set().master_epoch;
  }

  void inject_faults(std::int64_t successor) {
    for (auto count = draw(3); count > 0; --count) {
      pass(draw(600));
      const auto kind = draw(6);
      if (kind < 4) {
        const bool is_successor = kind < 3;
        const MonotonicMs stall_ms = is_successor && draw(5) == 0 ? 14'000 : draw(3'000);
        brokers_.brokers.at(is_successor ? successor : 1 + draw(3)).stalled_until = now_ + stall_ms;
      } else {
        replica_.on_leadership({raft::Role::follower, ++term_, 2});
        pass(20 + draw(2'000));
        log_.lead(replica_, ++term_);
      }
    }
  }

  void kill_any() {
    pass(draw(2) == 0 ? draw(1'500) : draw(7'000));
    kill(brokers_.brokers.at(1 + draw(3)));
    pass(20'000);
  }

  void kill(ModelBroker& victim) {
    // No controller can save what Apache's broker acknowledges alone and then takes with it.
    forgives_lone_acknowledgements_ = (set().stopped_for_switch() && set().previous_master_id == victim.id) ||
                                      (victim.master && victim.in_sync.size() < set().sync_state_set.size());
    brokers_.kill(victim);
  }

  // The slaves have offsets in a topic that the master has deleted, and in one that it has created again.
  void add_groups_with_obsolete_offsets() {
    for (auto& [id, broker] : brokers_.brokers) {
      for (const char* topic : {"live", "again"})
        broker.topics[topic] = {{"topicName", topic}, {"attributes", boost::json::object()}};
      for (const std::string group : {"g1", "g2", "g3"}) {
        broker.groups[group] = {{"groupName", group}, {"attributes", boost::json::object()}};
        for (const std::string topic : {"live@", "again@", "deleted@"}) {
          if (id != 1 || topic == "live@") broker.offsets[topic + group] = boost::json::object{{"0", 7}};
        }
      }
    }
  }

  // The master returns with less than it had, before the broker that died after it.
  void lose_placeholders_log_end() {
    ModelBroker& master = brokers_.brokers.at(*set().master_id);
    brokers_.kill(master);
    ApacheSet::lose_log_end(master, static_cast<std::size_t>(1 + draw(300)));
    kill_any();
    brokers_.restart(master);
    pass(15'000);
    recovers(true);
  }

  // Two brokers lose more than was written since the last heartbeat, and all return in any order.
  void lose_power() {
    std::vector<std::int64_t> order{1, 2, 3};
    std::ranges::shuffle(order, random_);
    brokers_.kill(brokers_.brokers.at(*set().master_id));
    const std::int64_t whole = 1 + draw(3);
    for (const std::int64_t id : order) {
      brokers_.kill(brokers_.brokers.at(id));
      if (id != whole) ApacheSet::lose_log_end(brokers_.brokers.at(id), static_cast<std::size_t>(150 + draw(300)));
    }
    for (const std::int64_t id : order) {
      pass(1'000 + draw(15'000));
      brokers_.restart(brokers_.brokers.at(id));
    }
    recovers(true);
  }

  void silence_slave(Faults faults) {
    ModelBroker& slave = brokers_.brokers.at(1 + ((*set().master_id + draw(2)) % 3));
    const std::int32_t epoch = set().master_epoch;
    const MonotonicMs silence_ms = draw(2) == 0 ? 30'000 + draw(60'000) : draw(5'000);
    if (faults == Faults::slave_hangs) slave.stalled_until = now_ + silence_ms;
    if (faults == Faults::slave_vanishes) brokers_.vanish(slave);
    pass(silence_ms);
    EXPECT_EQ(set().in_sync(slave.id), silence_ms < 5'000);
    brokers_.restart(slave);
    pass(90'000);
    EXPECT_EQ(set().master_epoch, epoch + (faults == Faults::slave_hangs ? 0 : 2))
        << "only a stale connection needs a switch";
    recovers(true);
  }

  void crash(Faults faults) {
    brokers_.kill(brokers_.brokers.at(*set().master_id));
    if (faults == Faults::two_die) kill_any();
    pass(15'000);
    recovers(true);
  }

  bool recovers(const bool& responded) {
    for (auto& [id, broker] : brokers_.brokers) {
      if (broker.dead) brokers_.restart(broker);
    }
    for (const MonotonicMs until = now_ + 150'000; now_ < until && !(responded && serving());) pass(20);
    const std::size_t acknowledged = brokers_.acknowledged.size();
    pass(4'000);
    if (!responded || !serving() || brokers_.acknowledged.size() == acknowledged || brokers_.broken_masters > 0) {
      if (checked_) describe(brokers_.broken_masters > 0 ? "a master is broken" : "the set does not serve");
      ++tally_.not_serving;
      return false;
    }
    tally_.lost_messages += lacked_by(brokers_.brokers.at(*set().master_id), 0);
    const int dropped_retries = std::exchange(brokers_.dropped_retries, 0);
    tally_.dropped_retries += tunes_brokers_ ? dropped_retries : 0;
    tally_.briefly_alone += std::exchange(brokers_.briefly_alone, 0);
    brokers_.acknowledged.clear();
    checked_messages_ = 0;
    forgives_lone_acknowledgements_ = false;
    return true;
  }

  // Messages are numbered in the order in which they were stored.
  int lacked_by(const ModelBroker& broker, std::size_t first) const {
    return static_cast<int>(std::ranges::count_if(std::span(brokers_.acknowledged).subspan(first), [&](int message) {
      return !std::ranges::binary_search(broker.log, message) &&
             !(forgives_lone_acknowledgements_ && brokers_.acknowledged_alone.contains(message));
    }));
  }

  void describe(std::string_view finding) const {
    fmt::print("at {} ms, {}: master {} at epoch {}, in sync {}\n", now_, finding, set().master_id.value_or(0),
               set().master_epoch, fmt::join(set().sync_state_set, ","));
    for (const auto& [id, broker] : brokers_.brokers) {
      fmt::print("  {}: epoch {}, {} messages, waits for {}, follows {}, blocked until {}, dropped at {}\n", id,
                 broker.epoch, broker.log.size(), fmt::join(broker.in_sync, ","), broker.connected ? broker.source : 0,
                 broker.blocked_until, broker.dropped_at);
    }
  }

  // Runs after every tick in which the set has a master.
  void check_members() {
    if (set().sync_state_set.size() > 1 && std::exchange(checked_epoch_, set().master_epoch) != set().master_epoch) {
      for (const std::int64_t id : set().sync_state_set)
        tally_.kept_slaves += id != set().master_id && brokers_.brokers.at(id).log_epoch < set().master_epoch;
    }
    if (brokers_.acknowledged.size() > checked_messages_) acknowledged_at_ = now_;
    tally_.longest_pause_ms = std::max(tally_.longest_pause_ms, now_ - acknowledged_at_);
    if (const std::size_t readable = brokers_.brokers.at(*set().master_id).confirm_offset; readable > readable_) {
      readable_ = readable;
      read_at_ = now_;
    }
    tally_.longest_read_pause_ms = std::max(tally_.longest_read_pause_ms, now_ - read_at_);
    const bool changed = std::exchange(checked_sync_epoch_, set().sync_state_set_epoch) != set().sync_state_set_epoch;
    for (const std::int64_t id : set().sync_state_set) {
      const ModelBroker& member = brokers_.brokers.at(id);
      if (member.dead || member.lost_log_end || now_ - member.dropped_at <= report_ms_) continue;
      if (lacked_by(member, changed ? 0 : checked_messages_) == 0) continue;
      if (tally_.incomplete_members++ == 0 && checked_) describe(fmt::format("broker {} lacks a message", id));
    }
    checked_messages_ = brokers_.acknowledged.size();
  }

  void probe(const std::string& address, const std::function<void(std::optional<controller::BrokerProfile>)>& done) {
    call_(address, wire::make_request(wire::request_code::kGetBrokerConfig), 3'000,
          [this, address, done](const Result<wire::Command>& config) {
            if (!config) return done(std::nullopt);
            auto profile = controller::broker_profile_of(*config);
            profile.log_end.emplace(brokers_.at(address).log_epoch, std::ssize(brokers_.at(address).log));
            done(profile);
          });
  }

  // A request that timed out still reaches its broker when the stall ends.
  void deliver() {
    for (auto next = exchanges_.begin(); next != exchanges_.end();) {
      ModelBroker& broker = brokers_.at(next->address);
      if (now_ >= next->arrives && (broker.dead || !brokers_.stalled(broker))) {
        Result<wire::Command> response = fail(Errc::unavailable, "Connection refused");
        if (!broker.dead) response = brokers_.respond(broker, next->request);
        if (broker.blocked_until == 0 || next->request.code != wire::request_code::kNotifyBrokerRoleChanged) {
          if (next->done) next->done(response);
          next = exchanges_.erase(next);
          continue;
        }
        next->arrives = now_ + 1'000;
      }
      if (next->done && now_ >= next->expires) std::exchange(next->done, nullptr)(fail(Errc::timeout, "no response"));
      ++next;
    }
  }

  void pass(MonotonicMs ms) {
    for (const MonotonicMs until = now_ + ms; now_ < until; now_ += 20) {
      brokers_.tick();
      deliver();
      replica_.tick();
      log_.commit(replica_);
      switches_.tick(checked_);
      handovers_.tick(true);
      watch_.tick();
      stalls_.tick({.switches = checked_});
      replica_.flush();
      log_.commit(replica_);
      if (set().master_id) check_members();
    }
  }

  std::mt19937_64 random_;
  bool checked_;
  SwitchTally& tally_;
  MonotonicMs now_ = 1'000;
  raft::Term term_ = 1;
  int number_ = 0;
  // How long a master's report of a dropped slave may take. Stalls and changes of leader make it repeat the report.
  MonotonicMs report_ms_ = 0;
  std::int32_t checked_epoch_ = 1, checked_sync_epoch_ = 1;
  std::size_t checked_messages_ = 0;
  MonotonicMs acknowledged_at_ = now_, read_at_ = now_;
  std::size_t readable_ = 0;
  int requests_left_ = 0;
  bool forgives_lone_acknowledgements_ = false;
  std::list<Exchange> exchanges_;
  controller::BrokerCall call_ = [this](const std::string& address, wire::Command request, MonotonicMs timeout_ms,
                                        controller::BrokerResponse done) {
    --requests_left_;
    exchanges_.push_back({address, std::move(request), now_ + 1 + draw(30), now_ + timeout_ms, std::move(done)});
  };
  controller::LogOfOne log_;
  controller::Replica replica_{{}, log_, {[this] { return now_; }, [] { return std::int64_t{1}; }, [] {}}};
  bool tunes_brokers_ = draw(2) == 0;
  controller::Handovers handovers_{replica_, call_, tunes_brokers_};
  ApacheSet brokers_{replica_, handovers_, random_, draw(2) == 0, draw(2) == 0};
  controller::PlannedSwitches switches_{replica_, call_};
  controller::BrokerWatch watch_{replica_, call_};
  controller::StallWatch stalls_{replica_, handovers_, switches_, call_};
};

void run_switches(std::uint64_t seed, bool checked, SwitchTally& tally, Faults faults = Faults::stalls) {
  spdlog::set_level(spdlog::level::off);
  SwitchWorld world(seed, checked, tally);
  for (int round = 0; round < 4 && tally.not_serving == 0; ++round) world.round(faults);
}

TEST(PlannedSwitchSimulation, GivenAnyFaultsThenNothingIsLostAndAMasterServes) {
  SwitchTally tally;
  const Seeds range = seeds(150);
  for (std::uint64_t seed = range.first; seed <= range.last; ++seed) {
    run_switches(seed, true, tally);
    ASSERT_EQ(tally.incomplete_members, 0) << "SEEDS=" << seed << "-" << seed;
    ASSERT_EQ(std::tuple(tally.lost_messages, tally.lost_metadata, tally.not_serving), std::tuple(0, 0, 0))
        << "lost messages, lost metadata and rounds without recovery, with SEEDS=" << seed << "-" << seed;
  }
  fmt::print("{} switched, {} given up, {} interrupted\n", tally.switched, tally.given_up, tally.interrupted);
  if (range.last - range.first >= 100) {
    EXPECT_GT(std::min({tally.switched, tally.given_up, tally.interrupted}), 0) << "every outcome occurs";
  }
}

SwitchTally expect_complete_members(Faults faults) {
  SwitchTally tally;
  const Seeds range = seeds(60);
  for (std::uint64_t seed = range.first; seed <= range.last && !testing::Test::HasFailure(); ++seed) {
    run_switches(seed, true, tally, faults);
    EXPECT_EQ(std::tuple(tally.incomplete_members, tally.lost_messages, tally.not_serving), std::tuple(0, 0, 0))
        << "incomplete members, lost messages and rounds without recovery, with SEEDS=" << seed << "-" << seed;
  }
  EXPECT_EQ(tally.kept_slaves > 0, faults != Faults::slave_hangs);
  return tally;
}

TEST(PlannedSwitchSimulation, ASwitchDropsNoRetryAndWaitsForNoBlockedMaster) {
  const SwitchTally tally = expect_complete_members(Faults::none);
  EXPECT_EQ(std::tuple(tally.dropped_retries, tally.given_up, tally.lost_metadata), std::tuple(0, 0, 0));
  EXPECT_EQ(tally.briefly_alone, 0);
  EXPECT_LT(tally.longest_pause_ms, 13'000)
      << "at Apache's defaults, a slave is silent for 5 s after each of two handshakes";
}

TEST(PlannedSwitchSimulation, ASuccessorThatConfirmsPartOfAMessageIsAloneOnlyUntilItsFirstReport) {
  const SwitchTally tally = expect_complete_members(Faults::split_messages);
  EXPECT_EQ(std::tuple(tally.dropped_retries, tally.given_up), std::tuple(0, 0));
  EXPECT_GT(tally.briefly_alone, 0);
}

TEST(PlannedSwitchSimulation, EveryMemberHasEveryMessageWhicheverBrokerDiesInASwitch) {
  expect_complete_members(Faults::death_in_switch);
}

TEST(CrashSimulation, TheNewMasterIsAloneOnlyUntilItsFirstReport) {
  EXPECT_EQ(expect_complete_members(Faults::master_dies).dropped_retries, 0);
}

TEST(CrashSimulation, EveryMemberHasEveryMessageWhicheverBrokerDiesNext) { expect_complete_members(Faults::two_die); }

TEST(CrashSimulation, APlaceholderThatLostTheEndOfItsLogIsNotElected) { expect_complete_members(Faults::log_end_lost); }

TEST(CrashSimulation, AfterAPowerLossTheWholeLogWinsInWhateverOrderTheBrokersStart) {
  expect_complete_members(Faults::power_loss);
}

TEST(SilentSlaveSimulation, SendsAndReadsResumeAfterASlaveHangsOrVanishesAndReturns) {
  for (const Faults faults : {Faults::slave_hangs, Faults::slave_vanishes}) {
    const SwitchTally tally = expect_complete_members(faults);
    EXPECT_LT(tally.longest_pause_ms, 25'000);
    EXPECT_LT(tally.longest_read_pause_ms, 25'000);
    EXPECT_EQ(tally.dropped_retries, 0);
  }
}

TEST(PlannedSwitchSimulation, NothingIsLostWhoeverDiesAtWhicheverRequest) {
  spdlog::set_level(spdlog::level::off);
  const Seeds range = seeds(3);
  for (std::uint64_t seed = range.first; seed <= std::min(range.last, range.first + 100); ++seed) {
    for (const Victim victim : {Victim::master, Victim::successor, Victim::leader}) {
      int request = 1;
      for (bool interrupted = true; interrupted; ++request) {
        SwitchTally tally;
        interrupted = SwitchWorld(seed, true, tally).interrupt_switch(victim, request);
        EXPECT_EQ(std::tuple(tally.lost_messages, tally.lost_metadata, tally.not_serving), std::tuple(0, 0, 0));
        ASSERT_FALSE(HasFailure()) << "victim " << static_cast<int>(victim) << " at request " << request
                                   << ", with SEEDS=" << seed << "-" << seed;
      }
      EXPECT_GT(request, 50);
    }
  }
}

TEST(PlannedSwitchSimulation, WithoutTheChecksMessagesAndMetadataAreLost) {
  SwitchTally tally;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) run_switches(seed, false, tally);
  EXPECT_GT(tally.lost_messages, 0);
  EXPECT_GT(tally.lost_metadata, 0);
  EXPECT_GT(tally.dropped_retries, 0);
}

}  // namespace
}  // namespace gantry::sim

// Planned switches of modelled Apache brokers under load, while brokers stall and the controllers' leader changes.
#include <gtest/gtest.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <list>

#include "controller/elections/broker_requests.h"
#include "controller/elections/broker_watch.h"
#include "controller/elections/handovers.h"
#include "controller/elections/planned_switches.h"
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
  int not_serving = 0;  // Rounds after which the set did not recover, or the operator got no response.
};

class SwitchWorld {
 public:
  // Without `checked`, the successor is elected at once, as the Java controller does it.
  SwitchWorld(std::uint64_t seed, bool checked, SwitchTally& tally) : random_(seed), checked_(checked), tally_(tally) {
    log_.lead(replica_, term_);
    replica_.probe = [this](const std::string& address, const auto& done) { probe(address, done); };
    replica_.on_role_changed = [this](const auto&, bool) { handovers_.begin(set(), switches_.inheritance("set")); };
    replication::ImportReplicaSet imported{"c", "set", 5, 1, 1, 1, {1, 2, 3}};
    for (const auto& [id, broker] : brokers_.brokers) imported.members.push_back({id, fmt::format("a:{}", id), ""});
    replica_.request(std::move(imported), [](const auto&) {});
    replica_.flush();
    log_.commit(replica_);
    pass(11'000);
  }

  void round() {
    pass(draw(13'000));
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
    inject_faults(successor);
    for (const MonotonicMs until = now_ + 60'000; now_ < until && !(responded && serving());) pass(20);
    const std::size_t acknowledged = brokers_.acknowledged.size();
    pass(4'000);
    if (!responded || !serving() || brokers_.acknowledged.size() == acknowledged) {
      ++tally_.not_serving;
      return;
    }
    check(before, brokers_.brokers.at(*set().master_id));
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

  void check(const ModelBroker& before, const ModelBroker& master) {
    const std::set<int> stored(master.log.begin(), master.log.end());
    for (const int message : std::exchange(brokers_.acknowledged, {}))
      tally_.lost_messages += !stored.contains(message);
    tally_.lost_metadata +=
        before.topics != master.topics || before.groups != master.groups || before.offsets != master.offsets;
  }

  void probe(const std::string& address, const std::function<void(std::optional<controller::BrokerProfile>)>& done) {
    call_(address, wire::make_request(wire::request_code::kGetBrokerConfig), 3'000,
          [this, address, done](const Result<wire::Command>& config) {
            if (!config) return done(std::nullopt);
            auto profile = controller::broker_profile_of(*config);
            profile.log_end.emplace(1, std::ssize(brokers_.at(address).log));
            done(profile);
          });
  }

  // A request that timed out still reaches its broker when the stall ends.
  void deliver() {
    for (auto next = exchanges_.begin(); next != exchanges_.end();) {
      ModelBroker& broker = brokers_.at(next->address);
      if (now_ >= next->arrives && !brokers_.stalled(broker)) {
        const wire::Command response = brokers_.respond(broker, next->request);
        if (next->done) next->done(response);
        next = exchanges_.erase(next);
        continue;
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
      replica_.flush();
      log_.commit(replica_);
    }
  }

  std::mt19937_64 random_;
  bool checked_;
  SwitchTally& tally_;
  MonotonicMs now_ = 1'000;
  raft::Term term_ = 1;
  int number_ = 0;
  std::list<Exchange> exchanges_;
  controller::BrokerCall call_ = [this](const std::string& address, wire::Command request, MonotonicMs timeout_ms,
                                        controller::BrokerResponse done) {
    exchanges_.push_back({address, std::move(request), now_ + 1 + draw(30), now_ + timeout_ms, std::move(done)});
  };
  controller::LogOfOne log_;
  controller::Replica replica_{{}, log_, {[this] { return now_; }, [] { return std::int64_t{1}; }, [] {}}};
  ApacheSet brokers_{replica_, random_, draw(2) == 0, draw(2) == 0};
  controller::Handovers handovers_{replica_, call_, draw(2) == 0};
  controller::PlannedSwitches switches_{replica_, call_};
  controller::BrokerWatch watch_{replica_, call_};
};

void run_switches(std::uint64_t seed, bool checked, SwitchTally& tally) {
  spdlog::set_level(spdlog::level::off);
  SwitchWorld world(seed, checked, tally);
  for (int round = 0; round < 4 && tally.not_serving == 0; ++round) world.round();
}

TEST(PlannedSwitchSimulation, GivenAnyFaultsThenNothingIsLostAndAMasterServes) {
  SwitchTally tally;
  const Seeds range = seeds(150);
  for (std::uint64_t seed = range.first; seed <= range.last; ++seed) {
    run_switches(seed, true, tally);
    ASSERT_EQ(std::tuple(tally.lost_messages, tally.lost_metadata, tally.not_serving), std::tuple(0, 0, 0))
        << "lost messages, lost metadata and rounds without recovery, with SEEDS=" << seed << "-" << seed;
  }
  fmt::print("{} switched, {} given up, {} interrupted\n", tally.switched, tally.given_up, tally.interrupted);
  if (range.last - range.first >= 100) {
    EXPECT_GT(std::min({tally.switched, tally.given_up, tally.interrupted}), 0) << "every outcome occurs";
  }
}

TEST(PlannedSwitchSimulation, WithoutTheChecksMessagesAndMetadataAreLost) {
  SwitchTally tally;
  for (std::uint64_t seed = 1; seed <= 10; ++seed) run_switches(seed, false, tally);
  EXPECT_GT(tally.lost_messages, 0);
  EXPECT_GT(tally.lost_metadata, 0);
}

}  // namespace
}  // namespace gantry::sim

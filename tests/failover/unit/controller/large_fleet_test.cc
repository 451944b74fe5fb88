// A leader whose sets all lose their master at once. Only a probe shows that broker 3 has the longest log.
#include <gtest/gtest.h>

#include <deque>

#include "unit/controller/log_of_one.h"

namespace gantry::controller {
namespace {

class LargeFleetTest : public testing::Test {
 protected:
  static constexpr int kSets = 200;

  void SetUp() override {
    log.lead(replica);
    replica.probe = [this](const std::string&, const std::string& address, const auto& done) {
      probes.emplace_back([=] { done(BrokerProfile{.log_end = LogPosition(1, address == "a:3" ? 200 : 100)}); });
    };
    for (int set = 0; set < kSets; ++set) {
      replica.request(
          replication::ImportReplicaSet{
              "c", std::to_string(set), 4, 1, 1, 1, {1, 2, 3}, {{1, "a:1", ""}, {2, "a:2", ""}, {3, "a:3", ""}}},
          [](const auto&) {});
    }
  }

  void pass(MonotonicMs ms, int responses_per_tick) {
    for (const MonotonicMs until = now + ms; now < until; now += 20) {
      for (int set = 0; set < kSets && now % 1'000 == 0; ++set) {
        const std::string name = std::to_string(set);
        replica.heartbeat({.cluster_name = "c", .broker_name = name, .broker_id = 2, .address = "a:2"});
        replica.heartbeat({.cluster_name = "c", .broker_name = name, .broker_id = 3, .address = "a:3"});
      }
      for (int count = 0; count < responses_per_tick && !probes.empty(); ++count) {
        probes.front()();
        probes.pop_front();
      }
      replica.tick();
      log.commit(replica);
    }
  }

  std::int64_t sets_with_master(std::int64_t id) const {
    std::int64_t count = 0;
    for (const auto& [name, set] : replica.state().sets()) count += set.master_id == id;
    return count;
  }

  MonotonicMs now = 1'000;
  std::deque<std::function<void()>> probes;
  LogOfOne log;
  Replica replica{{.imported_timeout_ms = 2'000, .probed_sets_max = 8},
                  log,
                  {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
};

TEST_F(LargeFleetTest, EveryElectionUsesPresentOffsetsHoweverLongTheQueue) {
  pass(12'000, 1);
  EXPECT_EQ(sets_with_master(3), kSets);
}

TEST_F(LargeFleetTest, UnresponsiveBrokersDoNotStopTheQueue) {
  pass(15'000, 0);
  EXPECT_EQ(sets_with_master(2), kSets);
}

}  // namespace
}  // namespace gantry::controller

#include "controller/elections/new_sets.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "replication/explanation.h"
#include "unit/controller/log_of_one.h"

namespace gantry::controller {
namespace {

constexpr std::int64_t kNewYear2026Ms = 1'767'225'600'000;

TEST(FirstMasterEpoch, CountsSecondsAndIsValidWithAnyClock) {
  constexpr std::int32_t kHighest = (1 << 30) - (1 << 20);
  const std::pair<std::int64_t, std::int32_t> cases[] = {
      {kNewYear2026Ms + 86'400'999, 86'400},
      {kNewYear2026Ms, 1},
      {0, 1},
      {std::numeric_limits<std::int64_t>::min(), 1},
      {kNewYear2026Ms * 3, kHighest},
      {std::numeric_limits<std::int64_t>::max(), kHighest},
  };
  for (const auto& [wall_ms, epoch] : cases) EXPECT_EQ(first_master_epoch(wall_ms), epoch) << wall_ms;
}

class NewSetTest : public testing::Test {
 protected:
  using Verdict = replication::Verdict;

  void SetUp() override { log.lead(replica); }

  void apply(std::int64_t id, std::string check_code) {
    request_broker_id(replica, {"c", "set", id, std::move(check_code)},
                      [this](const auto& applied) { verdicts.push_back(applied.value().outcome.verdict); });
  }
  void commit() {
    for (int round = 0; round < 2; ++round) {
      replica.flush();
      log.commit(replica);
    }
  }
  void write(replication::Command command) {
    replica.request(std::move(command), [](const auto&) {});
    commit();
  }
  std::int32_t first_epoch_of_broker(std::int64_t id) {
    apply(id, "a:1;1");
    commit();
    write(replication::ElectMaster{.broker_name = "set", .broker_id = id});
    EXPECT_EQ(set().master_id, id);
    return set().master_epoch;
  }
  void clean() { write(replication::CleanBrokerData{.broker_name = "set", .clean_living_broker = true}); }
  const replication::ReplicaSet& set() const { return *replica.state().find("set"); }

  std::int64_t wall_ms = kNewYear2026Ms + 500'000;
  std::vector<Verdict> verdicts;
  LogOfOne log;
  Replica replica{{}, log, {[] { return MonotonicMs{1'000}; }, [this] { return wall_ms; }, [] {}}};
};

TEST_F(NewSetTest, TheFirstMasterHasTheClocksEpochAndTheHistoryBeginsWithIt) {
  apply(1, "a:1;1");
  commit();
  EXPECT_THAT(replication::explain(set()), testing::ElementsAre(testing::HasSubstr("never had a master")));
  EXPECT_EQ(first_epoch_of_broker(1), 500);
  EXPECT_EQ(set().sync_state_set_epoch, 1);
  ASSERT_EQ(set().history().size(), 1);
  EXPECT_TRUE(set().history().front().first);
}

TEST_F(NewSetTest, OneOfTwoBrokersGetsTheFirstIdAndMayRepeatItsRequest) {
  apply(1, "a:1;1");
  apply(1, "a:1;1");
  apply(1, "a:2;1");
  commit();
  EXPECT_THAT(verdicts, testing::ElementsAre(Verdict::success, Verdict::success, Verdict::broker_id_invalid));
  EXPECT_THAT(set().members, testing::ElementsAre(replication::Member{1, "a:1", "a:1;1"}));
}

TEST_F(NewSetTest, AnInvalidApplicationCreatesNothing) {
  apply(2, "a:1;1");
  apply(1, "");
  apply(1, ";1");
  commit();
  EXPECT_THAT(verdicts,
              testing::ElementsAre(Verdict::broker_id_invalid, Verdict::invalid_request, Verdict::invalid_request));
  EXPECT_EQ(replica.state().find("set"), nullptr);
}

TEST_F(NewSetTest, ACleanedSetContinuesItsIdsAndNeverGoesBackWithTheClock) {
  EXPECT_EQ(first_epoch_of_broker(1), 500);
  clean();
  wall_ms = 0;
  EXPECT_GT(first_epoch_of_broker(2), 500);
  clean();
  wall_ms = kNewYear2026Ms + 900'000;
  EXPECT_EQ(first_epoch_of_broker(3), 900);
}

}  // namespace
}  // namespace gantry::controller

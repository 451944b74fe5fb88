#include "simulator/observation.h"

#include <gmock/gmock.h>

namespace gantry::simulator {
namespace {

constexpr std::int64_t kTenthOfAnHourMs = 360'000;

// The real workload has 10 replicas, and a tenth of its messages are late.
ObservedPoint chose(double replicas, double upper_bound = 0) {
  return {.real = {.replicas = 10, .wait_s = 40, .late_rate = 10},
          .chosen = {.replicas = replicas, .wait_s = 20},
          .arrival_rate = 100,
          .upper_bound = upper_bound,
          .capacity = 50,
          .target_s = 30};
}

std::string saving_of(const std::vector<ObservedPoint>& points) {
  const auto observation = assemble_observation(points, kTenthOfAnHourMs);
  if (!observation) return observation.error().message;
  return saving_text(observation->real, observation->predicted, observation->is_bound);
}

TEST(Observation, ComparesTheCostAndTheWaits) {
  EXPECT_EQ(saving_of({chose(2), chose(3), chose(99)}),
            "Gantry would have used 0.50 replica-hours instead of 2.00, which saves 1.50 (75 %). 0.0 % of the messages "
            "would have been late, instead of 10.0 %. The longest wait would have been 20 s instead of 40 s.");
  EXPECT_THAT(saving_of({chose(15), chose(15)}), testing::HasSubstr("which adds 0.50 (50 %)"));
  EXPECT_THAT(saving_of({chose(2), {}}), testing::HasSubstr("no samples"));
}

TEST(Observation, WithoutACapacityOnlyTheCostIsBounded) {
  EXPECT_EQ(saving_of({chose(15, 1), chose(15, 1)}),
            "Gantry would have used at most 1.50 replica-hours instead of 1.00. A replica's capacity was unknown; for "
            "exact figures, pass --policy with --capacity.");
}

TEST(Observation, FillsAShortGapAndCutsALongOne) {
  const auto observation =
      assemble_observation({{}, chose(2), {}, chose(3), {}, {}, chose(3)}, kTenthOfAnHourMs).value();
  EXPECT_THAT(observation.times_ms, testing::ElementsAre(360'000, 720'000, 1'080'000, 2'160'000));
  EXPECT_EQ(observation.predicted.samples.at(1).replicas, 2);
  EXPECT_EQ(observation.predicted.scale_events, 1);
  EXPECT_THAT(observation.load.notes, testing::ElementsAre(testing::StartsWith("6 min without samples are filled"),
                                                           testing::StartsWith("12 min without samples are left out")));
  EXPECT_THAT(assemble_observation({chose(2), chose(2)}, 1).value().load.notes, testing::IsEmpty());
}

}  // namespace
}  // namespace gantry::simulator

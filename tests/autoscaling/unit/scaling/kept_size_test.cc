#include "scaling/kept_size.h"

#include <gtest/gtest.h>

#include "loop_scenario.h"
#include "scaling/proposal.h"

namespace gantry::scaling {
namespace {

// What the HPA recommends for a request, while `surge` further pods exist.
int32_t recommended(int32_t request, int32_t size, int32_t surge, double tolerance) {
  const MetricSpec metric{"lag", TargetType::average_value, 10};
  return propose_replicas(metric, 10.0 * request, {size, size + surge, size}, {tolerance, tolerance})->replicas;
}

// The triggers of one workload hold its size, and the HPA's window keeps it from shrinking.
int32_t size_after_updates(std::vector<KeptSize>& triggers, int32_t size, int32_t surge, double tolerance) {
  std::vector<int32_t> requests(triggers.size());
  for (int sync = 0; sync < 200; ++sync) {
    const int32_t before = size;
    for (size_t i = 0; i < triggers.size(); ++i) {
      requests[i] = triggers[i].update(before, requests[i], tolerance);
      size = std::max(size, recommended(requests[i], before, sync % 40 < 30 ? surge : 0, tolerance));
    }
  }
  return size;
}

TEST(KeptSize, RollingUpdatesAddNoMoreThanTheHpaAdoptsForAConstantRequest) {
  for (const double tolerance : {0.0, 0.05, 0.1, 0.2}) {
    for (int32_t size = 1; size <= 120; ++size) {
      for (const int32_t surge : {1, 2, 5, (size + 9) / 10, (size + 3) / 4}) {
        std::vector<KeptSize> trigger(1);
        EXPECT_LE(size_after_updates(trigger, size, surge, tolerance), size / (1 - tolerance) + 1e-9)
            << size << " replicas, a surge of " << surge << ", a tolerance of " << tolerance;
      }
    }
  }
}

TEST(KeptSize, TriggersThatBeganToHoldAtDifferentSizesDoNotOutbidEachOther) {
  for (int32_t size = 9; size <= 120; ++size) {
    std::vector<KeptSize> triggers(2);
    triggers.front().update(size - 1, 0);
    EXPECT_LE(size_after_updates(triggers, size, 1, 0.1), size * 10 / 9 + 1) << size;
  }
}

TEST(KeptSize, NeverUndoesTheSizeThatSomeoneElseChose) {
  loop::Random random(1);
  for (const double tolerance : {0.0, 0.05, 0.1, 0.2}) {
    KeptSize kept;
    for (int32_t size = 10, request = 0, step = 0; step < 10'000; ++step) {
      size = random.chance(0.1) ? 1 + random.below(200) : size + random.below(2);
      request = kept.update(size, request, tolerance);
      ASSERT_EQ(recommended(request, size, 0, tolerance), size) << request << ", a tolerance of " << tolerance;
    }
  }
}

TEST(KeptSize, FollowsALargeRiseAndItsOwnRequestInFull) {
  KeptSize kept;
  EXPECT_EQ(kept.update(12, 3), 12) << "a scale-in was pending";
  EXPECT_EQ(kept.update(13, 12), 12);
  EXPECT_EQ(kept.update(20, 12), 20);
  EXPECT_EQ(kept.update(21, 30), 21);
  EXPECT_EQ(kept.update(0, 21), 0);
}

}  // namespace
}  // namespace gantry::scaling

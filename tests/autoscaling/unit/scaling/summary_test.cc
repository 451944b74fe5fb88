#include "scaling/delay/summary.h"

#include <gmock/gmock.h>

namespace gantry::scaling {
namespace {

TEST(DelaySummary, AProbeHasItsOwnReason) {
  Flow flow;
  flow.rates_known = true;
  Sizing sizing;
  sizing.limited_by = MissCause::bottleneck;
  EXPECT_THAT(summary_of({}, flow, 3, sizing),
              testing::EndsWith("3 replicas because more did not raise the throughput."));
  sizing.is_probe = true;
  EXPECT_THAT(summary_of({}, flow, 4, sizing),
              testing::EndsWith("4 replicas because it is checking whether a bottleneck is gone."));
}

}  // namespace
}  // namespace gantry::scaling

#include "scaler/observe/comparison.h"

#include <gtest/gtest.h>

namespace gantry::scaler {
namespace {

TEST(SizeComparison, SumsOnlyTheTimeInWhichBothSizesAreKnown) {
  SizeComparison comparison;
  for (int minute = 0; minute <= 60; ++minute)
    comparison.add({minute * 60.0, 10, minute < 30 ? 2 : 4, minute == 7 ? 80 : 3, minute < 3});
  comparison.add({3'600, std::nullopt, 4, 1});
  comparison.add({3'660, 10, 4, 1});
  comparison.add({9'000, 10, 4, 1});
  EXPECT_EQ(
      comparison.summary(),
      "Observed only: the workload has 10 replicas, and Gantry would choose 4 replicas. In 1.0 h it used 10.0 "
      "replica-hours, against Gantry's 3.0; its longest wait was 80 s, and it missed the target 5.0 % of the time.");
}

}  // namespace
}  // namespace gantry::scaler

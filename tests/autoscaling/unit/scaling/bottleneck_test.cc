#include "scaling/delay/bottleneck.h"

#include <gtest/gtest.h>

namespace gantry::scaling {
namespace {

// A saturated group whose replicas are believed to handle 100 messages a second.
struct SaturatedGroup {
  // Returns the most replicas that are allowed afterwards, or 0 if there is no limit.
  int measure(int after_s, int replicas, double rate) {
    now_ms += after_s * 1'000;
    const auto found =
        detector.update({.at_ms = now_ms, .saturated = true, .throughput = {{replicas, rate}}, .lag_grows = true});
    return found ? found->replicas_max() : 0;
  }

  // Six replicas are all that a limit of 600 a second can use.
  void reach_limit() {
    EXPECT_EQ(measure(0, 8, 600), 0);
    EXPECT_EQ(measure(30, 24, 600), 6);
    EXPECT_EQ(measure(300, 6, 600), 6);
  }

  BottleneckDetector detector{100, 600'000};
  int64_t now_ms = 0;
};

TEST(Bottleneck, ReturnsToTheUsefulSizeAndProbesAgain) {
  SaturatedGroup group;
  group.reach_limit();
  EXPECT_EQ(group.measure(300, 6, 600), 12);
  EXPECT_EQ(group.measure(30, 12, 610), 6);
  EXPECT_EQ(group.measure(599, 6, 600), 6);
  EXPECT_EQ(group.measure(1, 6, 600), 12);
  EXPECT_EQ(group.measure(30, 12, 900), 9) << "the limit has risen";
  EXPECT_EQ(group.measure(600, 9, 900), 18);
  EXPECT_EQ(group.measure(30, 18, 1'800), 0) << "the limit is gone";
}

TEST(Bottleneck, SlowerConsumersAreNoBottleneck) {
  SaturatedGroup group;
  EXPECT_EQ(group.measure(0, 8, 300), 0);
  EXPECT_EQ(group.measure(30, 16, 600), 0);
  EXPECT_EQ(group.measure(300, 16, 600), 0);
}

TEST(Bottleneck, AWrongGuessAtTheMaximumIsUndoneAtOnce) {
  SaturatedGroup group;
  EXPECT_EQ(group.measure(0, 48, 2'400), 0);
  EXPECT_EQ(group.measure(120, 48, 2'400), 24);
  EXPECT_EQ(group.measure(300, 24, 1'200), 48);
  EXPECT_EQ(group.measure(30, 48, 2'400), 0);
  EXPECT_EQ(group.measure(900, 48, 2'400), 0);
}

TEST(Bottleneck, ProbesAtOnceWhenStalledConsumersRecover) {
  SaturatedGroup group;
  EXPECT_EQ(group.measure(0, 8, 0), 0);
  EXPECT_EQ(group.measure(30, 16, 0), 1);
  EXPECT_EQ(group.measure(300, 1, 0), 1);
  EXPECT_EQ(group.measure(30, 1, 100), 2);
  EXPECT_EQ(group.measure(30, 2, 200), 4);
}

TEST(Bottleneck, EndsWhenTheGroupKeepsUp) {
  SaturatedGroup group;
  group.reach_limit();
  EXPECT_FALSE(group.detector.update({.at_ms = group.now_ms + 601'000}));
}

}  // namespace
}  // namespace gantry::scaling

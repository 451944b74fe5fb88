#include "scaling/delay/summary.h"

#include <gmock/gmock.h>

#include "drawn_families.h"

namespace gantry::scaling {
namespace {

TEST(DelaySummary, AStepUpNamesWhatAllowedIt) {
  std::set<std::string> reasons;
  for (unsigned seed = 1; seed <= 10; ++seed) {
    loop::Random random(seed);
    const auto note = [&](int, int replicas, const Flow&, const MetricReading& metric) {
      const std::string& text = metric.delay->request_text;
      if (metric.delay->requested > replicas) reasons.insert(text.substr(text.find("because")));
    };
    loop::Loop(loop::draw_release_at_limit(random, false), loop::Policy::learned, seed, note).run();
  }
  EXPECT_FALSE(reasons.contains("because more did not raise the throughput."));
  EXPECT_TRUE(reasons.contains("because it is checking whether a bottleneck is gone."));
  EXPECT_TRUE(reasons.contains("because the bottleneck now lets enough through to keep them busy."));
}

TEST(DelaySummary, TheConsumersAreQuotedOnlyWithTheirOwnFigure) {
  Flow flow;
  flow.rates_known = true;
  flow.capacity.basis = Capacity::Basis::reported;
  flow.capacity.rate = flow.reported_capacity = 40;
  EXPECT_THAT(request_text(flow, 2, {}), testing::EndsWith("the consumers report that one handles up to 40/s."));
  flow.capacity.rate = 69.1;
  EXPECT_THAT(request_text(flow, 2, {}), testing::EndsWith("one has just handled more than the expected 40/s."));
}

TEST(DelaySummary, AWaitAboveTheTargetIsCalledThat) {
  Flow flow;
  flow.rates_known = true;
  EXPECT_EQ(summary_of({.target_s = 20, .wait_s = 22}, flow, 3, {.reason = "a message is late"}),
            "The wait of 22 s is above the target of 20 s, and Gantry asks for 3 replicas because a message is late.");
}

}  // namespace
}  // namespace gantry::scaling

#include "simulator/suggestion.h"

#include <gmock/gmock.h>

#include "simulator/patterns.h"

namespace gantry::simulator {
namespace {

Result<Policy> policy_of_settings(const Settings& settings) {
  const auto threshold = static_cast<double>(settings.lag_threshold);
  Policy policy{.triggers = {{.lag_threshold = threshold, .delay = settings.delay}}};
  policy.spec.min_replica_count = settings.min_replicas;
  policy.spec.max_replica_count = settings.max_replicas;
  policy.spec.triggers = {{"lag", 0, {{"lag", scaling::TargetType::average_value, threshold}}}};
  return policy;
}

class SuggestionTest : public testing::Test {
 protected:
  // The load needs two replicas, and eight for five of its 20 minutes.
  Result<Suggestion> run() const { return suggest(search_, load_pattern("burst", 780, 1'200'000).value(), workload_); }

  Search search_{.target_s = 60, .policy_with = policy_of_settings};
  Workload workload_{.capacity = 100, .partitions = 8};
};

TEST_F(SuggestionTest, MeetsTheGoalForLessThanAConstantSize) {
  const Suggestion suggestion = run().value();
  EXPECT_EQ(suggestion.fixed_replicas, 8);
  EXPECT_EQ(suggestion.best.outcome.late_share, 0);
  EXPECT_LT(suggestion.best.outcome.replica_hours, 8.0 / 3);
  EXPECT_TRUE(suggestion.delay_target.value().settings.delay.target_s);
  EXPECT_LE(suggestion.for_other_percentile.value().outcome.replica_hours, suggestion.best.outcome.replica_hours);
}

TEST_F(SuggestionTest, FindsTheSmallestConstantSize) {
  workload_.partitions = 0;
  // Seven replicas fall 34 s behind in the burst, and six 90 s.
  EXPECT_EQ(run().value().fixed_replicas, 7);
}

TEST_F(SuggestionTest, TriesOnlyWhatTheTriggerSupports) {
  search_.supports_delay_target = false;
  int refused = 0;
  search_.policy_with = [&](const Settings& settings) -> Result<Policy> {
    if (!settings.even_distribution) return policy_of_settings(settings);
    ++refused;
    return fail(Errc::invalid_argument, "unsupported");
  };
  const Suggestion suggestion = run().value();
  EXPECT_FALSE(suggestion.delay_target);
  EXPECT_FALSE(suggestion.best.settings.even_distribution);
  EXPECT_GT(refused, 0);
}

TEST_F(SuggestionTest, SaysWhyNothingMeetsTheGoal) {
  search_.max_replicas = 2;
  EXPECT_THAT(run().error().message, testing::HasSubstr("more than the maximum of 2 replicas"));
  search_.policy_with = [](const Settings&) -> Result<Policy> { return fail(Errc::invalid_argument, "no policy"); };
  EXPECT_EQ(run().error().message, "no policy");
}

TEST(LoadPattern, EachHasItsShape) {
  const auto second_point = [](std::string_view name) { return load_pattern(name, 100, 600'000).value().points.at(1); };
  EXPECT_EQ(second_point("step").at_ms, 150'000);
  EXPECT_EQ(second_point("burst").at_ms, 300'000);
  EXPECT_EQ(load_pattern("daily", 100, std::nullopt).value().points.at(720).value, 100);
  EXPECT_FALSE(load_pattern("weekly", 100, std::nullopt));
}

}  // namespace
}  // namespace gantry::simulator

// The prediction is judged by a second run of the model, which is the workload after the switch.
#include "scaler/observe/prediction.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gantry::scaler {
namespace {

using workload_model::TopicModel;

struct Trial {
  std::int32_t fixed_replicas = 2;
  double capacity = 5;
  double rate = 4;
  double burst_rate = 16;  // from minute 5 to minute 9
  double hot_share = 0;
  bool reports_capacity = true;
  std::int64_t unreadable_from_s = 0, unreadable_until_s = 0;

  static constexpr std::int64_t kLengthMs = 1'800'000;

  ObservedPolicy policy() const {
    workload_model::Policy policy;
    policy.spec.max_replica_count = 8;
    policy.spec.triggers = {{"s0", 0, {{"lag", scaling::TargetType::average_value, 150}}}};
    policy.triggers = {{.lag_threshold = 150, .delay = {.target_s = 60}}};
    if (reports_capacity) policy.triggers.front().delay.replica_capacity = capacity;
    return {policy, {{}}};
  }

  workload_model::Workload workload() const { return {.capacity = capacity, .partitions = 8, .hot_share = hot_share}; }

  TopicModel topic(double target_ms = 60'000) const {
    TopicModel topic(workload(), target_ms);
    topic.add_rate(0, rate);
    topic.add_rate(300'000, burst_rate);
    topic.add_rate(540'000, rate);
    return topic;
  }

  ObservedTotals::Side twin() const {
    workload_model::ScaledWorkload model(policy().policy, workload(), {topic()}, fixed_replicas);
    double replica_seconds = 0;
    while (model.now_ms() < kLengthMs) {
      if (model.is_due()) model.decide();
      const std::int64_t from_ms = model.now_ms();
      model.advance(kLengthMs);
      replica_seconds += model.replicas().desired() * static_cast<double>(model.now_ms() - from_ms) / 1'000;
    }
    return {replica_seconds, model.topic(0).late_messages(), model.topic(0).worst_delay_ms() / 1'000};
  }

  Comparison observe(TopicModel& real) const {
    Prediction prediction(policy());
    for (std::int64_t at_ms = 5'000; at_ms <= kLengthMs; at_ms += 5'000) {
      real.advance(at_ms, {fixed_replicas});
      Prediction::Round::Trigger trigger{.status = {.wait_s = real.oldest_age_ms() / 1'000}};
      const bool is_readable = at_ms < unreadable_from_s * 1'000 || at_ms >= unreadable_until_s * 1'000;
      if (is_readable) trigger.offsets = scaling::FlowSample{at_ms, real.offsets(), fixed_replicas};
      prediction.add({at_ms, fixed_replicas, {trigger}});
      EXPECT_EQ(prediction.comparison().predicted.replicas.has_value(), is_readable && at_ms > 5'000) << at_ms;
    }
    return prediction.comparison();
  }
};

TEST(Prediction, MatchesATwinThatIsScaled) {
  const std::pair<const char*, Trial> trials[] = {
      {"undersized", {}},
      {"oversized", {.fixed_replicas = 8, .rate = 7, .burst_rate = 7}},
      {"a hot partition", {.fixed_replicas = 8, .capacity = 50, .rate = 60, .burst_rate = 100, .hot_share = 0.3}},
      {"a broker outage", {.unreadable_from_s = 900, .unreadable_until_s = 1'100}},
  };
  for (const auto& [name, trial] : trials) {
    TopicModel real = trial.topic(62'500);  // The observer allows for half a commit interval.
    const ObservedTotals totals = trial.observe(real).totals;
    const ObservedTotals::Side twin = trial.twin();
    EXPECT_NEAR(totals.predicted.replica_seconds, twin.replica_seconds, 0.15 * twin.replica_seconds) << name;
    EXPECT_NEAR(totals.predicted.worst_wait_s, twin.worst_wait_s, 15) << name;
    EXPECT_NEAR(totals.real.replica_seconds, trial.fixed_replicas * totals.seconds, 1e-6) << name;
    EXPECT_NEAR(totals.real.late_messages, real.late_messages(), 0.05 * real.late_messages() + 1) << name;
    EXPECT_NEAR(totals.messages, real.produced(), 0.01 * real.produced()) << name;
  }
}

TEST(Prediction, WithoutACapacityTheCostIsAnUpperBound) {
  for (const double capacity : {1.0, 5.0, 100.0}) {
    const Trial trial{.fixed_replicas = 8, .capacity = capacity, .rate = 7, .burst_rate = 7, .reports_capacity = false};
    TopicModel real = trial.topic();
    const Comparison comparison = trial.observe(real);
    EXPECT_GE(comparison.totals.predicted.replica_seconds, 0.99 * trial.twin().replica_seconds) << capacity;
    EXPECT_FALSE(comparison.predicted.wait_s);
    EXPECT_THAT(comparison_text(comparison),
                testing::AllOf(testing::HasSubstr("would choose at most"), testing::HasSubstr("set replicaCapacity")));
  }
}

TEST(Prediction, TotalsSurviveAHandOver) {
  const ObservedTotals totals{60, 5, 700, {120, 30, 217}, {90, 0, 34}};
  ObservedTotals sum = read_totals(totals_json(totals));
  EXPECT_EQ(totals_json(sum), totals_json(totals));
  sum.add(totals);
  EXPECT_EQ(sum.predicted.replica_seconds, 180);
  EXPECT_EQ(sum.real.worst_wait_s, 217);
}

}  // namespace
}  // namespace gantry::scaler

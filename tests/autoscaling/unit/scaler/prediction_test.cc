// The prediction is judged by a second run of the model, which is the workload after the switch.
#include "scaler/observe/prediction.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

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
  std::int64_t restart_at_s = 0;
  bool hands_over = true;
  bool has_delay_target = true;

  static constexpr std::int64_t kLengthMs = 1'800'000;

  ObservedPolicy policy() const {
    workload_model::Policy policy;
    policy.spec.max_replica_count = 8;
    policy.spec.triggers = {{"s0", 0, {{"lag", scaling::TargetType::average_value, 150}}}};
    policy.triggers = {{.lag_threshold = 150, .delay = {.target_s = 60}}};
    if (!has_delay_target) policy.triggers.front().delay.target_s.reset();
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
      // As in the observer, the reading at the moment of a restart is the new scaler's first.
      if (model.now_ms() == restart_at_s * 1'000) model.start_scalers();
      if (model.is_due()) model.decide();
      const std::int64_t from_ms = model.now_ms();
      model.advance(kLengthMs);
      replica_seconds += model.replicas().desired() * static_cast<double>(model.now_ms() - from_ms) / 1'000;
    }
    return {replica_seconds, model.topic(0).late_messages(), model.topic(0).worst_delay_ms() / 1'000};
  }

  struct Result : Comparison {
    std::int32_t peak_replicas = 0;
  };

  Prediction successor_of(const Prediction& prediction) const {
    Prediction next(policy());
    if (hands_over) next.take_over(read_checkpoint(checkpoint_json(prediction.hand_over().value())).value());
    return next;
  }

  Result observe(TopicModel& real) const {
    Prediction prediction(policy());
    Result result;
    ObservedTotals earlier;
    for (std::int64_t at_ms = 5'000; at_ms <= kLengthMs; at_ms += 5'000) {
      real.advance(at_ms, {fixed_replicas});
      Prediction::Round::Trigger trigger{.status = {.wait_s = real.oldest_age_ms() / 1'000}};
      const bool is_readable = at_ms < unreadable_from_s * 1'000 || at_ms >= unreadable_until_s * 1'000;
      if (is_readable) trigger.offsets = scaling::FlowSample{at_ms, real.offsets(), fixed_replicas};
      prediction.add({at_ms, fixed_replicas, {trigger}});
      EXPECT_EQ(prediction.comparison().predicted.replicas.has_value(), is_readable && at_ms > 5'000) << at_ms;
      result.peak_replicas = std::max(result.peak_replicas, prediction.comparison().predicted.replicas.value_or(0));
      if (at_ms != restart_at_s * 1'000) continue;
      earlier = prediction.comparison().totals;
      prediction = successor_of(prediction);
      prediction.add({at_ms, fixed_replicas, {trigger}});
    }
    static_cast<Comparison&>(result) = prediction.comparison();
    result.totals.add(earlier);
    return result;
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

// The twin's scaler restarts too. With a delay target, that holds its size for a while.
TEST(Prediction, AfterAHandOverItStillMatchesTheTwin) {
  for (const bool has_delay_target : {true, false}) {
    for (std::int64_t at_s = 270; at_s <= 990; at_s += 30) {
      const Trial trial{.restart_at_s = at_s, .has_delay_target = has_delay_target};
      TopicModel real = trial.topic();
      const ObservedTotals::Side predicted = trial.observe(real).totals.predicted, twin = trial.twin();
      EXPECT_NEAR(predicted.replica_seconds, twin.replica_seconds, 0.1 * twin.replica_seconds) << at_s;
      EXPECT_NEAR(predicted.worst_wait_s, twin.worst_wait_s, 15) << at_s;
    }
  }
}

TEST(Prediction, ARestartInABurstInventsNoPeakAndLosesNoLateMessages) {
  TopicModel uninterrupted = Trial().topic();
  const Trial::Result expected = Trial().observe(uninterrupted);
  for (const bool hands_over : {true, false}) {
    for (std::int64_t at_s = 270; at_s <= 990; at_s += 30) {
      SCOPED_TRACE(testing::Message() << "at " << at_s << " s, hands over: " << hands_over);
      const Trial trial{.restart_at_s = at_s, .hands_over = hands_over};
      TopicModel real = trial.topic();
      const Trial::Result result = trial.observe(real);
      EXPECT_EQ(result.peak_replicas, expected.peak_replicas);
      EXPECT_LE(result.totals.predicted.worst_wait_s, expected.totals.predicted.worst_wait_s + 5);
      EXPECT_EQ(result.totals.predicted.late_messages, 0);
      // The arrivals before the restart are estimated from those after it, which differ when the burst ends then.
      const double error_max = std::abs(at_s - 540) <= 60 ? 62.5 * (trial.burst_rate - trial.rate) : 1;
      EXPECT_NEAR(result.totals.real.late_messages, expected.totals.real.late_messages, error_max);
    }
  }
}

// Two rounds of a group with 800 waiting messages, of which none are consumed.
Comparison first_prediction(Prediction prediction, std::int32_t members, double rate) {
  for (const std::int64_t at_ms : {0, 5'000}) {
    const double each = 100 + rate * static_cast<double>(at_ms) / 8'000;
    const scaling::FlowSample offsets{at_ms, std::vector(8, scaling::PartitionOffsets{each, each}), members};
    prediction.add({at_ms, 2, {{.offsets = offsets}}});
  }
  return prediction.comparison();
}

TEST(Prediction, TakesOverOnlyABacklogThatNobodyWorksOn) {
  EXPECT_GT(first_prediction(Prediction(Trial().policy()), 0, 4).predicted.wait_s, 0) << "no consumers";
  EXPECT_GT(first_prediction(Prediction(Trial().policy()), 2, 0).predicted.wait_s, 0) << "no traffic";
  EXPECT_EQ(first_prediction(Prediction(Trial().policy()), 2, 4).predicted.wait_s, 0);
}

TEST(Prediction, BesideReplicasThatAreBehindItStartsAtTheSizeOfTheLoad) {
  EXPECT_EQ(first_prediction(Prediction(Trial().policy()), 2, 28).predicted.replicas, 6);
  EXPECT_EQ(first_prediction(Prediction(Trial().policy()), 2, 100).predicted.replicas, 8);
}

TEST(Prediction, GoesOnWithTheSizeTheCapacityAndTheWaitOfACheckpoint) {
  Prediction prediction(Trial{.reports_capacity = false}.policy());
  prediction.take_over(
      {3, {{{{100, 100}, 40'000}, 5}}, {{-20'000, 7}}, -1'000});  // from before two partitions became 8
  const Comparison comparison = first_prediction(prediction, 2, 0);
  EXPECT_FALSE(comparison.is_bound);
  EXPECT_EQ(comparison.predicted.replicas, 3);
  EXPECT_NEAR(comparison.totals.predicted.worst_wait_s, 35, 6);
}

TEST(Prediction, AnInvalidCheckpointIsNotRead) {
  const boost::json::object valid = checkpoint_json({3, {{{{1, 2}, 40}, 5}}, {{-20, 7}}, -10});
  EXPECT_EQ(checkpoint_json(read_checkpoint(valid).value()), valid);
  for (const char* key : {"replicas", "groups", "recommendations", "inactive_ms"}) {
    for (const boost::json::value& wrong : {boost::json::value(-1), boost::json::value(1e300), boost::json::value("3"),
                                            boost::json::value(boost::json::array{1, 2})}) {
      boost::json::object object = valid;
      object[key] = wrong;
      EXPECT_FALSE(read_checkpoint(object)) << key;
    }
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

TEST(RealGroup, AMessageWhoseHandlerHasStartedIsNotLate) {
  // One message arrives every 10 s, and is handled for 100 s.
  const auto late_messages = [](std::int32_t threads) {
    const auto sample_at = [threads](std::int64_t second) {
      const double produced = std::floor(static_cast<double>(second) / 10), unfinished = std::min(produced, 10.0);
      scaling::FlowSample sample{second * 1'000, {{produced, unfinished}}, 1};
      if (threads > 0) sample.reports = {{sample.at_ms, threads, false, {{0, 0.1, 100}}, {{0, unfinished, 0}}}};
      return sample;
    };
    RealGroup group({.target_s = 60}, sample_at(0));
    double late = 0;
    for (int second = 5; second <= 600; second += 5) late += group.add(sample_at(second), 1).late;
    return late;
  };
  EXPECT_EQ(late_messages(20), 0);
  EXPECT_GT(late_messages(1), 50) << "with one thread, the others wait";
  EXPECT_GT(late_messages(0), 50) << "without reports, only the commits are known";
}

}  // namespace
}  // namespace gantry::scaler

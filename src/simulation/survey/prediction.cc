#include "survey/prediction.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "scaling/delay_behavior.h"
#include "scaling/lag_threshold.h"
#include "survey/group_model.h"
#include "survey/thinning.h"

namespace gantry::survey {
namespace {

constexpr double kSavingShareMin = 0.01;
constexpr double kDefaultReplicasMax = 100;  // as in `gantry init`
// Members that never fell behind were not busy all the time, so they are this much faster than proven.
constexpr double kSpareFactorMin = 1.05, kSpareFactorMax = 1.25;
constexpr double kBatchHeightFactor = 3;  // times the median load
constexpr double kBatchMessagesShare = 0.1;
constexpr double kVisibleBatchSteps = 5;  // A shorter batch has no clear height.
constexpr double kLevelBatchError = 0.1;  // between the steps of a batch that keeps its height
constexpr double kSpeedMin = 0.001;       // The simulator divides by the capacity.
constexpr double kCommitSecondsMin = 5;
constexpr double kCommitShareMax =
    0.75;  // of the target. `gantry init` advises half, but this interval is an estimate.
constexpr double kCloseLateShare = 2 * kLateShareMax;  // Up to this, the model's error can decide.

std::int64_t commit_seconds(const GroupModel& model) {
  return std::llround(std::max(kCommitSecondsMin, model.commit_interval_s));
}

// What `gantry init` writes for a group whose capacity it could not measure.
simulator::Policy delay_target(const GroupResult& group, const GroupModel& model, double target_s) {
  const auto threshold =
      static_cast<double>(scaling::lag_threshold_for(target_s, model.rate.per_member, /*is_capacity=*/false).messages);
  double replicas_max = kDefaultReplicasMax;
  for (const double members : model.members) replicas_max = std::fmax(replicas_max, members);
  simulator::Policy policy;
  policy.spec.min_replica_count = 1;
  policy.spec.max_replica_count = static_cast<std::int32_t>(std::min<double>(group.queues, replicas_max));
  scaling::use_delay_behavior(policy.spec);
  policy.spec.triggers.push_back({"s0", 0, {{"lag", scaling::TargetType::average_value, threshold}}});
  policy.triggers.push_back({.lag_threshold = threshold, .lag_at_commit = group.is_kafka, .is_kafka = group.is_kafka});
  policy.triggers.front().delay.target_s = target_s;
  if (group.is_kafka) policy.triggers.front().delay.commit_interval_s = static_cast<double>(commit_seconds(model));
  return policy;
}

// A batch that starts within a step looks like a gentle rise, and would warn the simulated scaler early. Here it starts
// with the next step at its full height, and ends that much later.
void sharpen_batches(Values& rates) {
  const double usual_max = kBatchHeightFactor * median_of(rates);
  for (std::size_t first = 1; first + 2 < rates.size(); ++first) {
    const double before = rates[first - 1], height = rates[first + 1];
    const bool is_level = std::abs(rates[first + 2] - height) <= kLevelBatchError * height;
    const bool is_partial = rates[first] > usual_max && rates[first] < (1 - kLevelBatchError) * height;
    if (before > usual_max || !is_partial || !is_level) continue;
    double moved = std::exchange(rates[first], before) - before;
    for (std::size_t i = first + 2; i < rates.size() && moved > 0; ++i) {
      const double added = std::clamp(height - rates[i], 0.0, moved);
      rates[i] += added;
      moved -= added;
    }
  }
}

class Predictor {
 public:
  // `prediction` has the recorded figures, and gets the predicted ones.
  Predictor(const GroupModel& model, const Assumptions& assumptions, simulator::Policy policy, Prediction& prediction)
      : model_(model),
        assumptions_(assumptions),
        policy_(std::move(policy)),
        result_(prediction.result),
        sizes_(prediction.sizes),
        members_per_replica_(policy_.triggers.front().delay.consumers_per_replica) {
    result_.rate = model.rate;
    result_.is_lower_bound = !model.rate.is_measured;
    for (std::size_t i = 0; i < sizes_.real.size(); ++i) {
      if (!std::isnan(sizes_.real[i])) covered_.push_back(i);
    }
    describe_workload();
    load_ = covered_load();
  }

  // If the rate is only a lower bound, the history cannot show that the group needs more than it has. Without
  // `has_own_limits`, the policy's limits are only the survey's assumption.
  void run(bool has_own_limits) {
    Simulated simulated = simulate();
    const double batch_steps = mean_batch_steps();
    if (result_.is_lower_bound && batch_steps == 0) keep_recorded_peak(simulated.replicas);
    sizes_.predicted = has_own_limits ? within_limits(sizes_.real, policy_.spec) : sizes_.real;
    result_.predicted = result_.real;
    const bool is_cut =
        std::ranges::any_of(covered_, [&](std::size_t i) { return sizes_.predicted[i] < sizes_.real[i]; });
    if (!result_.is_lower_bound || is_cut ||
        sum_of(simulated.replicas) < (1 - kSavingShareMin) * sum_of(sizes_.predicted)) {
      for (std::size_t i = 0; i < covered_.size(); ++i) sizes_.predicted[covered_[i]] = simulated.replicas[i];
      count_late(simulated);
      doubt_late_share();
    } else if (result_.misses_target()) {
      doubt_late_share();
    } else if (model_.counts_batches || batch_steps > 0) {
      // Faster members than proven would be scaled in, and then meet the batches like this.
      count_late(simulated);
      if (!result_.meets_target() || batch_steps > 0) doubt_late_share();
    }
    if (batch_steps > 0 && result_.meets_target()) doubt_batches(batch_steps);
    result_.set_sizes(sizes_);
  }

 private:
  double step_s() const { return result_.grid.step_s(); }

  // The simulator's replica is one member. A pod of several becomes one member that reads bundles of partitions, each
  // of which its members read side by side.
  void describe_workload() {
    const double queues = result_.queues, bundles = std::ceil(queues / members_per_replica_);
    const double bundle = policy_.shared_queues ? members_per_replica_ : queues / bundles;
    scaling::ScaledObjectSpec& spec = policy_.spec;
    const double first_size = std::clamp<double>(sizes_.real[covered_.front()], spec.min_replica_count,
                                                 std::max(spec.min_replica_count, spec.max_replica_count));
    workload_ = {.capacity = result_.rate.per_member * bundle,
                 .startup_ms = assumptions_.startup_ms,
                 .rebalance_pause_ms = assumptions_.rebalance_pause_ms,
                 .partitions = static_cast<std::int32_t>(bundles),
                 .initial_replicas = static_cast<std::int32_t>(first_size),
                 .commit_interval_ms = std::max(commit_seconds(model_) * 1'000, policy_.commit_interval_ms)};
    if (model_.skew && queues > 1) {
      // A bundle is as late as its busiest partition, so it counts as if all its partitions were that busy.
      const double hot = bundle * model_.skew->hot_share, other = bundle * (1 - model_.skew->hot_share) / (queues - 1);
      load_factor_ = hot + (bundles - 1) * other;
      workload_.hot_share = std::clamp((hot - other) / load_factor_, 0.0, 0.999);
    }
    // A threshold asks for up to one pod for each partition, and not for each bundle.
    if (simulator::LagTrigger& trigger = policy_.triggers.front();
        trigger.capped && !trigger.delay.target_s && bundles < queues && !policy_.shared_queues) {
      trigger.capped = false;
      spec.max_replica_count = std::max(spec.min_replica_count, std::min(spec.max_replica_count, result_.queues));
    }
  }

  // A slow spell must slow the simulated replicas, because the scaler remembers their speed for long afterwards.
  Load covered_load() const {
    Load load;
    for (const std::size_t i : covered_) {
      load.rates.push_back(model_.work[i] * load_factor_ / step_s());
      load.speeds.push_back(std::max(kSpeedMin, model_.speeds[i]));
    }
    return load;
  }

  Simulated simulate() const {
    Load load = load_;
    sharpen_batches(load.rates);
    return simulate_thinned(policy_, workload_, load, result_.grid, assumptions_.target_s() * 1'000);
  }

  // At a lower bound, the recorded replicas have no reserve near the peak, so any pause makes the model grow for hours.
  // The real ones did not fall behind there, so they have a reserve.
  void keep_recorded_peak(Values& replicas) const {
    const Values& rates = load_.rates;
    const double near_peak = std::ranges::max(rates) / kSpareFactorMax;
    for (std::size_t n = 0; n < covered_.size(); ++n) {
      const double recorded = sizes_.real[covered_[n]];
      const bool had_to_be_busy = rates[n] >= near_peak && kSpareFactorMax * rates[n] > recorded * workload_.capacity;
      if (had_to_be_busy && recorded >= policy_.spec.min_replica_count) replicas[n] = std::min(replicas[n], recorded);
    }
  }

  // More replicas may not help in a slow spell, so what was late in one stays late.
  void count_late(const Simulated& simulated) {
    const Values& rates = load_.rates;
    double late = 0, late_in_spells = 0, real_share = 1;
    for (std::size_t n = 0; n < covered_.size(); ++n) {
      const std::size_t i = covered_[n];
      const bool is_slow = model_.speeds[i] < 1;
      // The share of the simulated messages that are real ones. A backlog keeps that of the step that caused it.
      const double own_share = model_.has_skipped[i] || rates[n] == 0 ? 0 : model_.arrived[i] / step_s() / rates[n];
      if (rates[n] > 0 && (is_slow || model_.has_skipped[i] || n == 0 || simulated.late[n - 1] == 0))
        real_share = own_share;
      late += std::max(simulated.late[n] * step_s() * real_share, is_slow ? model_.late[i] : 0);
      late_in_spells += is_slow ? model_.late[i] : 0;
    }
    const double all = std::max(1.0, sum_of(model_.arrived));
    result_.predicted->late_share = std::min(1.0, late / all);
    result_.may_be_late = result_.is_lower_bound && result_.predicted->late_share > kLateShareMax &&
                          late_in_spells / all <= kLateShareMax;
  }

  void doubt_late_share() {
    if (result_.may_be_late && model_.decides_lateness) {
      // At a lower bound, the peak takes all the members' time, so even the backlog of one rebalance would last for
      // hours. The saving stays that of the proven rate.
      const double peak_share =
          std::ranges::max(load_.rates) / workload_.capacity / useful_replicas(policy_, workload_);
      workload_.capacity *= std::clamp(kSpareFactorMax * peak_share, kSpareFactorMin, kSpareFactorMax);
      count_late(simulate());
    }
    // To call a healthy group late, the share must exceed the error that the replay allows.
    const double close_share = result_.real->late_share <= kLateShareMax ? kReplayErrorMax : kCloseLateShare;
    if (result_.misses_target() && result_.predicted->late_share > close_share) return;
    if (model_.commit_interval_s > kCommitShareMax * assumptions_.target_s()) {
      result_.notes.emplace_back("Its commits are too rare for this target, which should be twice their interval.");
    } else if (result_.may_be_late) {
      result_.notes.emplace_back(
          "At its proven rate it would miss the target, but its members may be faster. Observe mode can tell.");
    } else if (result_.misses_target()) {
      result_.notes.emplace_back("It would miss the target, but too narrowly to be sure.");
    } else {
      return;
    }
    result_.may_be_late = true;
  }

  // The mean length of the load's batches, or 0 if they hold few of its messages.
  double mean_batch_steps() const {
    const Values& rates = load_.rates;
    const double usual_max = kBatchHeightFactor * median_of(rates);
    double messages = 0, steps = 0, batches = 0;
    for (std::size_t i = 0; i < rates.size(); ++i) {
      if (rates[i] <= usual_max) continue;
      messages += rates[i];
      ++steps;
      if (i == 0 || rates[i - 1] <= usual_max) ++batches;
    }
    return messages > kBatchMessagesShare * sum_of(rates) ? steps / batches : 0;
  }

  // A batch's late share depends on the second in which it starts, and on its height, which a step blurs.
  void doubt_batches(double batch_steps) {
    if (result_.predicted->late_share > kLateShareMax / 2) {
      result_.notes.emplace_back("Its batches would meet the target, but too narrowly to be sure.");
    } else if (step_s() > assumptions_.target_s() && batch_steps < kVisibleBatchSteps) {
      result_.notes.emplace_back("Its samples are too far apart to show its batches, which might miss the target.");
    } else {
      return;
    }
    result_.may_be_late = true;
  }

  const GroupModel& model_;
  const Assumptions& assumptions_;
  simulator::Policy policy_;
  GroupResult& result_;
  Sizes& sizes_;
  double members_per_replica_;
  simulator::Workload workload_;
  double load_factor_ = 1;
  std::vector<std::size_t> covered_;  // steps
  Load load_;                         // in those steps
};

// Sets the recorded figures, in replicas of that many members, and returns the models for a prediction.
GroupModels record_into(Prediction& prediction, const GroupHistory& history, const Assumptions& assumptions,
                        double members_per_replica) {
  GroupResult& result = prediction.result;
  result.cluster = history.cluster;
  result.group = history.group;
  result.is_kafka = history.is_kafka;
  result.grid = history.grid;
  result.target_s = assumptions.target_s();
  for (const auto& [name, topic] : history.topics) result.topics.insert(name);
  result.reason = history.failure + history.skipped;
  if (!result.reason.empty()) return {};
  GroupModels models = models_of(history, assumptions, result);
  if (!result.real) return {};
  prediction.history_notes = std::move(models.record.notes);
  if (!models.proven) result.notes = prediction.history_notes;
  prediction.sizes = {std::move(models.record.members), {}, std::move(models.record.late)};
  for (double& size : prediction.sizes.real) size = std::ceil(size / members_per_replica);
  result.set_sizes(prediction.sizes);
  return models;
}

// The history cannot tell which of the two models is right, so the higher cost counts. The batches decide
// whether it would be late.
void add_risk_of_batches(const Prediction& with_batches, Prediction& prediction) {
  const GroupResult& other = with_batches.result;
  GroupResult& result = prediction.result;
  if (other.saved_hours() < result.saved_hours()) {
    prediction.sizes.predicted = with_batches.sizes.predicted;
    result.set_sizes(prediction.sizes);
  }
  result.predicted->late_share = other.predicted->late_share;
  if (other.meets_target()) {
    result.notes = other.notes;
  } else if (!result.may_be_late) {
    result.notes.emplace_back(
        "Its short batches might miss the target, unless a filter skips them. Observe mode can tell.");
  }
  result.may_be_late = !other.meets_target();
}

Prediction predict_under(const GroupHistory& history, const Assumptions& assumptions, const simulator::Policy* policy) {
  Prediction recorded;
  const GroupModels models = record_into(recorded, history, assumptions,
                                         policy != nullptr ? policy->triggers.front().delay.consumers_per_replica : 1);
  if (!models.proven) return recorded;
  const auto predict_with = [&](const GroupModel& model) {
    Prediction prediction = recorded;
    simulator::Policy chosen =
        policy != nullptr ? *policy : delay_target(recorded.result, model, assumptions.target_s());
    Predictor(model, assumptions, std::move(chosen), prediction).run(policy != nullptr);
    return prediction;
  };
  Prediction prediction = predict_with(*models.proven);
  if (models.with_batches && !prediction.result.misses_target())
    add_risk_of_batches(predict_with(*models.with_batches), prediction);
  return prediction;
}

Assumptions with_times_of(const simulator::Policy& policy, Assumptions assumptions) {
  const scaling::DelayOptions& delay = policy.triggers.front().delay;
  if (delay.target_s) assumptions.target_delay_ms = std::llround(*delay.target_s * 1'000);
  if (delay.startup_s) assumptions.startup_ms = std::llround(*delay.startup_s * 1'000);
  return assumptions;
}

}  // namespace

GroupResult predict(const GroupHistory& history, const Assumptions& assumptions) {
  return predict_under(history, assumptions, nullptr).result;
}

Prediction predict_pods(const GroupHistory& history, Assumptions assumptions, const simulator::Policy& policy) {
  return predict_under(history, with_times_of(policy, assumptions), &policy);
}

Prediction recorded_pods(const GroupHistory& history, Assumptions assumptions, const simulator::Policy& policy) {
  Prediction recorded;
  record_into(recorded, history, with_times_of(policy, assumptions),
              policy.triggers.front().delay.consumers_per_replica);
  return recorded;
}

Values within_limits(Values sizes, const scaling::ScaledObjectSpec& spec) {
  for (double& size : sizes) {
    if (!std::isnan(size))
      size = std::max<double>(spec.min_replica_count, std::min<double>(size, spec.max_replica_count));
  }
  return sizes;
}

}  // namespace gantry::survey

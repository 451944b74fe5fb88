#include "scaling/delay/capacity/capacity_estimate.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "scaling/delay/capacity/failed_trial.h"

namespace gantry::scaling {
namespace {

constexpr double kReportsRenewSeconds = 120;  // A report covers a minute, and is then used for another.
// A handling time that falls by this factor once the backlog has gone was a wait for a pool, not a slow handler.
constexpr double kHiddenLimitFactor = 1.5;
constexpr double kDoublingReactions = 3;
constexpr double kDoublingSecondsMax = 14'400;
constexpr double kTrialBackOff = 4;
constexpr double kTrialSeconds = 300;  // The HPA scales in only after this time.
constexpr double kLateRecoverySeconds = 3 * kTrialSeconds;
constexpr double kRecoveredShare = 0.8;  // of the best throughput
constexpr double kSettledSeconds = 86'400;
constexpr double kCostlyTrialAfterSeconds = 7 * kSettledSeconds;
constexpr double kScaleInFailsWithinSeconds = 600;
constexpr double kFirstSignWithinSeconds = 120;  // of a scale-in; a later one may be chance
// A trial that ends at the first sign shows only that the capacity lies between the best throughput and its load.
constexpr double kUnprovenFactor = 1.25;
constexpr double kSameLoadShare = 0.25;
constexpr double kExploredLoadMax = 2.6;  // times the busiest replica's load, which is enough to halve the group

}  // namespace

bool CapacityEstimate::may_explore(const TimeScales& scales, const ThroughputEvidence& evidence) const {
  if (!evidence.can_shrink) return false;
  if (failed_trials_ == 0) return true;
  // If new replicas need longer than the target to take over, each failed trial makes messages late.
  if (scales.startup + scales.pause > scales.target)
    return kept_up_s_ >= (backlog_.follows_scale_in ? kCostlyTrialAfterSeconds : kSettledSeconds);
  if (kept_up_s_ >= kSettledSeconds) return true;
  if (evidence.is_fragile) return false;
  // A second failure rules out chance, so the next trial waits for another load or day.
  return failed_trials_ == 1 || std::abs(evidence.arrival_rate - failed_rate_) > kSameLoadShare * failed_rate_;
}

void CapacityEstimate::on_kept_up(double step_s, const TimeScales& scales, const ThroughputEvidence& evidence) {
  kept_up_s_ += step_s;
  since_scale_in_s_ += step_s;
  if (kept_up_s_ >= kSettledSeconds) failed_recoveries_ = 0;
  if (phase_ == Phase::unmeasured) return;
  const bool recovers = limit_ < std::max(capacity_.best.at_least, unproven_limit_);
  if (is_temporary_ && !recovers) return drop_limit();
  const double back_off = std::pow(kTrialBackOff, recovers ? failed_recoveries_ : failed_trials_);
  const double doubling_s = std::min(kDoublingSecondsMax, kDoublingReactions * scales.reaction() * back_off);
  double highest = capacity_.best.at_least;
  // A limit that a first sign has set lies above the best throughput, and a slowdown since then does not change that.
  if (failed_trials_ > 0) highest = std::clamp(std::max(limit_, unproven_limit_), highest, kUnprovenFactor * highest);
  if (!recovers && may_explore(scales, evidence)) highest = std::max(highest, kExploredLoadMax * evidence.load);
  limit_ = std::min(limit_ * std::exp2(std::min(1.0, step_s / doubling_s)), highest);
  phase_ = limit_ > capacity_.best.at_least ? Phase::exploring : Phase::recovering;
}

// If the reports explain the measurement, they will also show when it no longer holds.
void CapacityEstimate::on_reports_renewed(double reported) {
  if (reported >= kHiddenLimitFactor * measured_) return;
  drop_limit();
  measured_ = 0;
}

void CapacityEstimate::drop_limit() {
  phase_ = Phase::unmeasured;
  limit_ = std::numeric_limits<double>::infinity();
  is_temporary_ = false;
}

void CapacityEstimate::count_failure(double rate) {
  const bool was_trial = kept_up_s_ >= kTrialSeconds;
  // The size follows the limit only after the HPA's delay, so the limit may have passed the best throughput by now.
  const bool was_recovering = limit_ < capacity_.best.at_least ||
                              (kept_up_s_ < kLateRecoverySeconds && rate < kRecoveredShare * capacity_.best.at_least);
  const bool was_slow = measured_ > 0 && measured_ < kRecoveredShare * capacity_.best.at_least;
  if (was_trial && was_slow && was_recovering && backlog_.follows_scale_in) ++failed_recoveries_;
  // A scaler that has never seen the group keep up may have started during a slowdown, so that is no failed trial.
  if (failed_trials_ == 0 ? kept_up_s_ > 0 : was_trial && capacity_.rate > capacity_.best.at_least) ++failed_trials_;
}

bool CapacityEstimate::follows_scale_in() const { return since_scale_in_s_ < kScaleInFailsWithinSeconds; }

void CapacityEstimate::on_measured(double rate) {
  if (kept_up_s_ > 0 || phase_ == Phase::unmeasured) {
    backlog_ = {.best = capacity_.best.at_least,
                .failed_trials = failed_trials_,
                .had_limit = phase_ != Phase::unmeasured && !is_temporary_,
                .follows_scale_in = follows_scale_in()};
    is_temporary_ = false;
  }
  count_failure(rate);
  phase_ = Phase::measured;
  kept_up_s_ = 0;
  limit_ = measured_ = rate;
  if (rate < kRecoveredShare * backlog_.best) return on_slowdown();
  unproven_limit_ = 0;
}

// Members that meet their limit still handle what they have proven.
void CapacityEstimate::on_outgrown(double proven, std::optional<double> recent) {
  on_measured(proven);
  if (recent && *recent < SingleStep::kPausedShare * proven) on_slowdown();
}

// A pause or a slowdown does not show what healthy replicas handle, so what was known before it must return.
void CapacityEstimate::on_slowdown() {
  if (backlog_.follows_scale_in) return;
  failed_trials_ = backlog_.failed_trials;
  is_temporary_ = !backlog_.had_limit;
}

void CapacityEstimate::on_throughput_seen(double rate, Bounds bounds) {
  limit_ = std::max(limit_, rate);
  if (!bounds.configured) capacity_.best.at_least = std::max({capacity_.best.at_least, rate, measured_});
  if (phase_ == Phase::exploring && limit_ <= capacity_.best.at_least) phase_ = Phase::recovering;
}

Capacity CapacityEstimate::lowest_of(Bounds bounds) const {
  using Basis = Capacity::Basis;
  Capacity lowest{Basis::unknown, std::nullopt, capacity_.best};
  const auto consider = [&](Basis basis, std::optional<double> rate) {
    if (rate && (!lowest.is_known() || *rate < lowest.rate)) lowest = {basis, rate, capacity_.best};
  };
  consider(Basis::configured, bounds.configured);
  consider(Basis::reported, bounds.reported);
  switch (phase_) {
    case Phase::unmeasured: break;
    case Phase::measured: consider(Basis::measured, limit_); break;
    case Phase::recovering: consider(Basis::recovering, limit_); break;
    case Phase::exploring: consider(Basis::exploring, limit_); break;
  }
  return lowest;
}

void CapacityEstimate::update(double now_s, const TimeScales& scales, const ThroughputEvidence& evidence,
                              Bounds bounds) {
  const double step_s = now_s - updated_s_.value_or(now_s);
  updated_s_ = now_s;
  if (bounds.configured) capacity_.best.at_least = *bounds.configured;
  if (is_scale_in(std::exchange(replicas_, evidence.replicas), evidence.replicas) && evidence.replicas > 0)
    since_scale_in_s_ = 0;
  if (evidence.is_replacing || evidence.has_new_pods) failed_trials_ = failed_recoveries_ = backlog_.failed_trials = 0;
  // New pods have yet to show that they handle more than their load.
  if (evidence.has_new_pods && !capacity_.is_known())
    capacity_.best.at_least = std::min(capacity_.best.at_least, evidence.load);
  if (evidence.keeps_up) {
    const bool are_renewed = kept_up_s_ < kReportsRenewSeconds && kept_up_s_ + step_s >= kReportsRenewSeconds;
    if (are_renewed && bounds.reported) on_reports_renewed(*bounds.reported);
    on_kept_up(step_s, scales, evidence);
  }

  const auto& worst = evidence.worst;
  if (worst && worst->at_most < std::min(limit_, bounds.configured.value_or(limit_))) {
    // One slow message can stop a replica for a whole window, so one reading at most halves the capacity.
    const double best = capacity_.best.at_least;
    const double rate = std::max(worst->capacity, std::min(capacity_.rate.value_or(limit_), best) / 2);
    // A first trial that measures a little less than the replicas have just handled does not show slower ones.
    const bool confirms_best = !capacity_.is_known() && follows_scale_in() && rate >= kRecoveredShare * best;
    on_measured(confirms_best ? std::max(rate, best) : rate);
  } else if (evidence.falls_behind && phase_ == Phase::exploring) {
    on_measured(capacity_.best.at_least);
  } else if (evidence.outgrown && (!capacity_.is_known() || phase_ == Phase::exploring)) {
    on_outgrown(*evidence.outgrown, evidence.recent);
  } else if (evidence.starts_to_wait && since_scale_in_s_ < kFirstSignWithinSeconds && !evidence.is_fragile &&
             capacity_.best.at_least > 0 && (!capacity_.is_known() || capacity_.basis == Capacity::Basis::exploring)) {
    on_measured(capacity_.best.at_least);
    unproven_limit_ = limit_ *= kUnprovenFactor;
  }
  if (phase_ == Phase::measured) failed_rate_ = evidence.arrival_rate;

  // No bound stays below a throughput that was just seen. A measurement can also be too high by its error.
  const double seen =
      std::max(evidence.at_least, worst && worst->of_most ? worst->capacity * worst->capacity / worst->at_most : 0);
  on_throughput_seen(seen, bounds);
  if (bounds.reported) bounds.reported = std::max(*bounds.reported, seen);
  capacity_ = lowest_of(bounds);
}

}  // namespace gantry::scaling

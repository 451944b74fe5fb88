#include "scaling/delay/capacity/capacity_estimate.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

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
constexpr double kSameLoadShare = 0.25;
constexpr double kExploredLoadMax = 2.6;  // times the busiest replica's load, which is enough to halve the group

}  // namespace

void CapacityEstimate::raise_limit(double step_s, const TimeScales& scales, const ThroughputEvidence& evidence,
                                   Bounds bounds) {
  const bool reports_renewed = kept_up_s_ < kReportsRenewSeconds && kept_up_s_ + step_s >= kReportsRenewSeconds;
  kept_up_s_ += step_s;
  // The reports explain the measurement, so they will also show when it no longer holds.
  if (reports_renewed && bounds.reported && *bounds.reported < kHiddenLimitFactor * measured_) limit_.reset();
  if (!limit_) return;
  const bool recovers = *limit_ < capacity_.best;
  const double back_off = std::pow(kTrialBackOff, recovers ? failed_recoveries_ : failed_trials_);
  const double doubling_s = std::min(kDoublingSecondsMax, kDoublingReactions * scales.reaction() * back_off);
  // If new replicas need longer than the target to take over, each failed trial makes messages late. One is enough.
  // A second failure rules out chance, so the next trial waits for another load or day.
  const bool is_settled = failed_trials_ > 1 && kept_up_s_ < kSettledSeconds &&
                          std::abs(evidence.arrival_rate - failed_rate_) <= kSameLoadShare * failed_rate_;
  const bool may_fail = failed_trials_ == 0 || (scales.startup + scales.pause <= scales.target && !is_settled);
  const double explored = !recovers && evidence.can_shrink && may_fail ? kExploredLoadMax * evidence.load : 0;
  limit_ = std::min(*limit_ * std::exp2(std::min(1.0, step_s / doubling_s)), std::max(capacity_.best, explored));
}

void CapacityEstimate::set_limit(double rate) {
  const bool was_trial = kept_up_s_ >= kTrialSeconds;
  // The size follows the limit only after the HPA's delay, so the limit may have passed the best throughput by now.
  const bool was_recovering =
      limit_ < capacity_.best || (kept_up_s_ < kLateRecoverySeconds && rate < kRecoveredShare * capacity_.best);
  if (was_trial && limit_ && was_recovering && measured_ < kRecoveredShare * capacity_.best) ++failed_recoveries_;
  // A scaler that has never seen the group keep up may have started during a slowdown, so that is no failed trial.
  if (failed_trials_ == 0 ? kept_up_s_ > 0 : was_trial && capacity_.rate > capacity_.best) ++failed_trials_;
  kept_up_s_ = 0;
  limit_ = measured_ = rate;
}

Capacity CapacityEstimate::lowest_of(Bounds bounds) const {
  using Basis = Capacity::Basis;
  const Basis rising = limit_ <= capacity_.best ? Basis::recovering : Basis::exploring;
  Capacity lowest{Basis::unknown, capacity_.best, capacity_.best};
  for (const auto& [basis, rate] : {std::pair{Basis::configured, bounds.configured},
                                    {Basis::reported, bounds.reported},
                                    {kept_up_s_ == 0 ? Basis::measured : rising, limit_}}) {
    if (rate && (!lowest.is_known() || *rate < lowest.rate)) lowest = {basis, *rate, capacity_.best};
  }
  return lowest;
}

void CapacityEstimate::update(double now_s, const TimeScales& scales, const ThroughputEvidence& evidence,
                              Bounds bounds) {
  constexpr double kNone = std::numeric_limits<double>::infinity();
  const double step_s = now_s - updated_s_.value_or(now_s);
  updated_s_ = now_s;
  if (bounds.configured) capacity_.best = *bounds.configured;
  if (evidence.is_replacing) failed_trials_ = 0;
  if (evidence.keeps_up) raise_limit(step_s, scales, evidence, bounds);

  const auto& worst = evidence.worst;
  if (worst && worst->at_most < std::min(limit_.value_or(kNone), bounds.configured.value_or(kNone))) {
    // One slow message can stop a replica for a whole window, so one reading at most halves the capacity.
    set_limit(std::max(worst->capacity, std::min(capacity_.rate, capacity_.best) / 2));
  } else if (evidence.falls_behind && limit_ > capacity_.best) {
    set_limit(capacity_.best);
  }

  if (kept_up_s_ == 0) failed_rate_ = evidence.arrival_rate;

  // No bound stays below a throughput that was just seen. A measurement can also be too high by its error.
  const double seen =
      std::max(evidence.at_least, worst && worst->of_most ? worst->capacity * worst->capacity / worst->at_most : 0);
  if (limit_) limit_ = std::max(*limit_, seen);
  if (bounds.reported) bounds.reported = std::max(*bounds.reported, seen);
  if (!bounds.configured) capacity_.best = std::max({capacity_.best, seen, measured_});
  capacity_ = lowest_of(bounds);
}

}  // namespace gantry::scaling

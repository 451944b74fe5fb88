#include "scaling/delay/capacity_belief.h"

#include <algorithm>
#include <cmath>

namespace gantry::scaling {
namespace {

constexpr double kDoublingSeconds = 180;
constexpr double kRecoveredDoublingSeconds = 45;
constexpr double kDoublingMaxSeconds = 4 * 3'600;
constexpr double kBackOffFactor = 4;
constexpr double kExploringAgainSeconds = 900;   // the doubling time after the first measurement
constexpr double kExploredLoadMax = 2.6;         // limits the overload that one probe can cause
constexpr double kSeparateFailureSeconds = 300;  // of calm before a measurement that shows a failed probe
constexpr double kImprovedFactor = 1.25;
constexpr double kNewIncidentShare = 0.6;  // of the previous measurement

double backed_off(double doubling_s) { return std::min(doubling_s * kBackOffFactor, kDoublingMaxSeconds); }

}  // namespace

CapacityBelief::CapacityBelief(std::optional<double> configured, const TimeScales& scales)
    : configured_(configured),
      recovery_doubling_s_(kDoublingSeconds),
      exploring_doubling_s_(kDoublingSeconds),
      short_slowdown_s_(std::max(0.0, scales.budget() - kReactionSeconds)) {
  if (configured) capacity_ = {Capacity::Basis::configured, *configured, *configured, *configured, true};
}

void CapacityBelief::rise(double step_s, const ThroughputEvidence& evidence) {
  const double load = evidence.load;
  calm_s_ += step_s;
  // The group handles more than was measured, so the slowdown is over.
  if (fell_to_ > 0 && evidence.at_least > kImprovedFactor * fell_to_) {
    recovery_doubling_s_ = kRecoveredDoublingSeconds;
    fell_to_ = 0;
  }
  if (capacity_.rate < capacity_.best) {
    capacity_.rate = std::min(capacity_.best, capacity_.rate * std::exp2(step_s / recovery_doubling_s_));
    capacity_.basis = Capacity::Basis::recovering;
    return;
  }
  const double explored = std::min(capacity_.rate * std::exp2(step_s / exploring_doubling_s_), kExploredLoadMax * load);
  if (configured_) {
    capacity_.basis = Capacity::Basis::configured;
  } else if (load > 0) {
    capacity_.rate = std::max(capacity_.best, evidence.can_shrink ? explored : 0);
    capacity_.basis = capacity_.rate > capacity_.best ? Capacity::Basis::exploring : Capacity::Basis::lower_bound;
  }
}

void CapacityBelief::fall_to(double now_s, double rate) {
  if (capacity_.is_known && capacity_.rate >= capacity_.best) usual_until_s_ = now_s + short_slowdown_s_;
  const bool is_probe = calm_s_ >= kSeparateFailureSeconds;
  if (!capacity_.is_known) {
    exploring_doubling_s_ = kExploringAgainSeconds;
  } else if (is_probe && capacity_.rate > capacity_.best) {
    exploring_doubling_s_ = backed_off(exploring_doubling_s_);
  }
  if (fell_to_ == 0 || rate < kNewIncidentShare * fell_to_) {
    recovery_doubling_s_ = kDoublingSeconds;
  } else if (is_probe) {
    recovery_doubling_s_ = backed_off(recovery_doubling_s_);
  }
  calm_s_ = 0;
  capacity_.rate = fell_to_ = rate;
  capacity_.is_known = true;
  capacity_.basis = Capacity::Basis::measured;
}

void CapacityBelief::update(double now_s, const ThroughputEvidence& evidence) {
  const double step_s = now_s - updated_s_.value_or(now_s);
  updated_s_ = now_s;
  if (evidence.is_calm) rise(std::min(step_s, kDoublingSeconds), evidence);

  const auto& worst = evidence.worst;
  if (worst && (worst->at_most < capacity_.rate || !capacity_.is_known)) {
    fall_to(now_s, worst->capacity);
  } else if (evidence.falls_behind && capacity_.rate > capacity_.best) {
    // The probe has failed. Waiting for a measurement would make messages late.
    fall_to(now_s, capacity_.best);
    fell_to_ = 0;
  }
  double shown = evidence.at_least;
  // A measurement can also be too high by its error.
  if (worst && worst->of_most) shown = std::max(shown, worst->capacity * worst->capacity / worst->at_most);
  if (configured_) shown = std::min(shown, *configured_);
  capacity_.rate = std::max(capacity_.rate, shown);
  if (capacity_.basis == Capacity::Basis::measured) shown = capacity_.rate;
  capacity_.best = std::max(capacity_.best, shown);
  capacity_.usual = std::max(capacity_.rate, now_s < usual_until_s_ ? capacity_.best : 0);
  if (capacity_.basis == Capacity::Basis::unknown && capacity_.rate > 0) capacity_.basis = Capacity::Basis::lower_bound;
}

}  // namespace gantry::scaling

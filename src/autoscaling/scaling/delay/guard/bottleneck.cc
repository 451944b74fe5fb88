#include "scaling/delay/guard/bottleneck.h"

#include <algorithm>
#include <cmath>

#include "scaling/delay/time_scales.h"

namespace gantry::scaling {
namespace {

constexpr double kSlowShare = 0.8;         // of the throughput that a replica had before
constexpr double kComparableGrowth = 1.3;  // The noise of a measurement hides the effect of a smaller change.
// A change of size pays if the throughput changes by this power of it: doubling must bring a third more.
constexpr double kPayingPower = 0.4;
constexpr double kUndoingPower = 0.7;    // the same, to end a limit
constexpr double kVerdictSeconds = 120;  // New pods may be slow for this long. A later change is one of the limit.
constexpr double kLimitKeptSeconds = 300;
constexpr double kAboveLimit = 1.25;  // Such a throughput shows that the limit has moved.
constexpr double kSteadyShare = 0.1;
constexpr double kSpareReplicas = 1.1;  // lets the throughput rise when the limit does
constexpr double kBestKept = 0.995;     // at each reading without a backlog, because a release can be slower
constexpr double kStep = 1.5;
constexpr double kPaidStep = 2;
constexpr double kStepMax = 4;
constexpr double kOvergrown = 3;         // times the size before the backlog
constexpr double kOvergrownPower = 0.3;  // It is below kPayingPower, because the handlers may also have become slower.

int32_t grown(double replicas, double factor) {
  return static_cast<int32_t>(std::ceil(std::min(replicas * factor, 1e6)));
}

// No verdict will come any more, as at the maximum. If the replicas share no limit, the scale-in will show that.
bool is_overgrown(const BottleneckState& state, const Throughput& reached, double now_s) {
  if (state.has_limit() || !state.calm || now_s - state.resized_s <= kVerdictSeconds) return false;
  const double growth = static_cast<double>(reached.replicas) / state.calm->replicas;
  return growth >= kOvergrown && reached.rate < state.calm->rate * std::pow(growth, kOvergrownPower);
}

}  // namespace

void BottleneckDetector::enter(GuardPhase phase, double now_s) {
  state_.phase = phase;
  state_.since_s = now_s;
  if (!state_.has_limit()) state_.tried.reset();
  if (phase != GuardPhase::probing) state_.probe = 0;
}

void BottleneckDetector::on_caught_up(double now_s) {
  state_.base.reset();
  state_.settled.reset();
  if (state_.phase > GuardPhase::free) enter(GuardPhase::free, now_s);
}

// Slow handlers and a slow database look alike until the group grows.
void BottleneckDetector::on_slowed_down(double now_s) {
  if (state_.phase <= GuardPhase::free) enter(GuardPhase::testing, now_s);
}

// The new pods may have another speed, so the old ones' throughput is no yardstick for them. A limit stays so far.
void BottleneckDetector::on_pods_replaced() {
  if (state_.has_limit()) return;
  state_.base.reset();
  state_.settled.reset();
}

// The release may have removed the limit or changed what a replica handles, so the next step tests both again.
void BottleneckDetector::on_new_pods(double now_s) {
  if (state_.has_limit()) {
    enter(GuardPhase::testing, now_s);
    state_.suggested.reset();
  }
  on_pods_replaced();
}

void BottleneckDetector::on_step_paid(const Throughput& reached, double now_s) {
  // The replicas themselves are this fast now. But a scale-out can seem to pay by chance, and a lower value would then
  // justify the larger size for good, so it must also have brought more than the group consumed before.
  const bool was_scale_in = reached.replicas < state_.base->replicas;
  if (was_scale_in || !state_.calm || reached.rate > kComparableGrowth * state_.calm->rate)
    state_.best = std::max(state_.base->per_replica(), reached.per_replica());
  // The larger of the two sizes was useful, so a lower maximum would have done harm.
  if (state_.suggested && state_.suggested->replicas < std::max(reached.replicas, state_.base->replicas))
    state_.suggested.reset();
  state_.base.reset();
  if (state_.phase > GuardPhase::free) enter(GuardPhase::growing, now_s);
}

void BottleneckDetector::on_step_failed(const Throughput& reached, double now_s) {
  state_.tried = reached;
  // A slowdown may have coincided with the step. If no return will show that, one more step must confirm the limit.
  const bool needs_confirmation = state_.phase == GuardPhase::free && has_returned();
  if (needs_confirmation) state_.base.reset();
  enter(needs_confirmation ? GuardPhase::testing : GuardPhase::returning, now_s);
}

// Under contention, the smaller size consumes more than the larger one did.
void BottleneckDetector::note_limit_rate() { limit_rate_ = std::max(state_.tried->rate, state_.last->rate); }

void BottleneckDetector::on_returned(double now_s) {
  note_limit_rate();
  enter(GuardPhase::limited, now_s);
  if (useful_replicas() < state_.tried->replicas) state_.suggested = {useful_replicas(), now_s};
}

void BottleneckDetector::on_probe_due(double now_s) {
  note_limit_rate();
  enter(GuardPhase::probing, now_s);
  state_.probe = grown(state_.last->replicas, kStep);
}

void BottleneckDetector::judge_step(const Reading& reading, const Measurement& measured) {
  if (reading.at_s - state_.resized_s > kVerdictSeconds) return state_.base.reset();
  const Throughput base = *state_.base, reached{reading.replicas, measured.rate};
  const double growth = std::log(static_cast<double>(reached.replicas) / base.replicas);
  if (std::abs(growth) < std::log(kComparableGrowth) || (state_.has_limit() && !measured.is_long)) return;
  double power = std::log(reached.rate / base.rate) / growth;
  // A cold pod slows only itself, whereas a shared limit also slows the warm ones.
  if (measured.is_long && reading.handling_s > 0 && base.handling_s > 0)
    power = std::max(power, 1 - std::log(reading.handling_s / base.handling_s) / growth);
  if (power >= (state_.has_limit() ? kUndoingPower : kPayingPower)) {
    // Offsets that slow messages have held back can jump, which makes one short measurement look far too good.
    const double best = state_.best;
    on_step_paid(reached, reading.at_s);
    if (!measured.is_long) state_.best = std::max(state_.best, best);
  } else if (growth > 0 && reading.is_busy) {
    on_step_failed(reached, reading.at_s);
  }
}

void BottleneckDetector::measure(const Reading& reading, const Measurement& measured) {
  auto &base = state_.base, &settled = state_.settled, &calm = state_.calm;
  const Throughput reached{reading.replicas, measured.rate};
  // The lower rate is the one after a slowdown, and makes the next scale-out look better rather than worse.
  const Throughput lower{reading.replicas, std::min(measured.rate, measured.recent_rate), reading.handling_s};
  if (state_.last && state_.last->replicas != reading.replicas) {
    // Steps in one direction add up until they can be judged.
    const bool has_turned =
        base && settled && (settled->replicas < reading.replicas) != (base->replicas < settled->replicas);
    if (!base || has_turned) base = settled;
    state_.resized_s = reading.at_s;
  }
  state_.last = state_.has_limit() ? reached : lower;
  measured_s_ = reading.at_s;
  if (measured.is_long || state_.best == 0) state_.best = std::max(state_.best, lower.per_replica());
  if (reading.at_s - busy_s_ > TimeScales::kMinute && !state_.has_limit()) {
    calm = reached;
    state_.best = std::lerp(calm->per_replica(), state_.best, kBestKept);
  }
  if (reading.is_busy && !measured.had_work) return;
  // A slight overload brings a scale-out before the group is busy, and that step needs a verdict too.
  if (reading.is_busy) {
    if (!base && strained_ && strained_->replicas < reading.replicas) base = strained_;
    strained_.reset();
  } else if (reading.is_strained && (!strained_ || strained_->replicas >= reading.replicas)) {
    strained_ = lower;
  }
  // A group that has caught up can show that a scale-out paid, but not that it failed.
  if (base && (reading.is_busy || reading.replicas > base->replicas)) judge_step(reading, measured);
  if (!reading.is_busy) return;
  settled = lower;
  if (is_overgrown(state_, reached, reading.at_s)) on_step_failed(reached, reading.at_s);
  if (calm && lower.per_replica() < kSlowShare * calm->per_replica()) on_slowed_down(reading.at_s);
}

// A probe while the throughput still rises would seem to pay.
bool BottleneckDetector::is_above_limit(const Reading& reading) const {
  const std::optional<Measurement>& measured = reading.measured;
  return reading.is_late == true && measured && measured->is_long && measured->rate > kAboveLimit * limit_rate_ &&
         std::abs(measured->recent_rate / measured->rate - 1) < kSteadyShare;
}

// The transitions that need no new measurement.
void BottleneckDetector::advance(const Reading& reading) {
  const double now_s = reading.at_s, lasted_s = now_s - state_.since_s;
  switch (state_.phase) {
    case GuardPhase::starting:
      if (reading.is_late == false) enter(GuardPhase::free, now_s);
      // The previous scaler may have known a limit. It would have scaled a late group out if that helped.
      if (reading.is_late == true && state_.last) enter(GuardPhase::growing, now_s);
      break;
    case GuardPhase::returning:
      if (has_returned()) on_returned(now_s);
      break;
    case GuardPhase::limited:
      // The first measurements after a change of size are short, and can be too low.
      if (now_s - state_.resized_s <= kVerdictSeconds) limit_rate_ = std::max(limit_rate_, state_.last->rate);
      // A probe starts from the smaller size, or each one would be larger than the last.
      if ((lasted_s >= probe_interval_s_ || is_above_limit(reading)) && has_returned()) on_probe_due(now_s);
      // The limit rises as a slow dependency recovers, and the maximum must suit the healthy one.
      if (state_.suggested) state_.suggested->replicas = std::max(state_.suggested->replicas, useful_replicas());
      break;
    case GuardPhase::probing:
      // The workload has not followed, as at its maximum.
      if (lasted_s > kLimitKeptSeconds) enter(GuardPhase::limited, now_s);
      break;
    default: break;
  }
}

int32_t BottleneckDetector::useful_replicas() const {
  const int32_t before = state_.calm ? std::min(state_.calm->replicas, state_.tried->replicas) : 1;
  return std::max(before, grown(state_.last->rate / state_.best, kSpareReplicas));
}

bool BottleneckDetector::has_returned() const {
  return state_.last->replicas <= std::max(useful_replicas(), state_.tried->replicas - 1);
}

std::optional<Bottleneck> BottleneckDetector::first_step(double now_s) const {
  if (state_.last || first_->replicas == 0 || now_s - first_->at_s >= kVerdictSeconds) return std::nullopt;
  return Bottleneck{grown(std::max(2, first_->replicas), kPaidStep)};
}

std::optional<Bottleneck> BottleneckDetector::next_step(const Reading& reading) const {
  // Consumers that have stopped give no measurement, and prove no limit.
  if (reading.at_s - measured_s_ > kLimitKeptSeconds) return std::nullopt;
  const bool is_growing = state_.phase == GuardPhase::growing;
  // If each replica is slow by itself, one step can cover the arrivals.
  const bool may_cover =
      !state_.settled || (state_.calm && (is_growing || state_.settled->replicas <= state_.calm->replicas));
  const double needed = may_cover ? reading.arrival_rate / state_.last->rate : 0;
  return Bottleneck{grown(state_.last->replicas, std::clamp(needed, is_growing ? kPaidStep : kStep, kStepMax))};
}

Bottleneck BottleneckDetector::limit(double now_s) const {
  // The interval starts after the HPA's scale-down window, which would otherwise fill half of it.
  double probe_in_s = probe_interval_s_;
  if (state_.phase == GuardPhase::limited) probe_in_s = std::max(0.0, state_.since_s + probe_interval_s_ - now_s);
  if (state_.phase == GuardPhase::probing) probe_in_s = 0;
  const int32_t useful = useful_replicas();
  return {std::max(useful, state_.probe), state_.tried, useful, probe_in_s};
}

std::optional<Bottleneck> BottleneckDetector::update(const Reading& reading) {
  const double now_s = reading.at_s;
  first_ = first_.value_or(reading);
  if (reading.is_busy || (state_.has_limit() && reading.is_late == true)) busy_s_ = now_s;
  if (now_s - busy_s_ > (state_.has_limit() ? kLimitKeptSeconds : TimeScales::kMinute)) on_caught_up(now_s);
  if (state_.suggested && now_s - state_.suggested->at_s > kSuggestionKeptSeconds) state_.suggested.reset();
  if (!reading.is_strained || reading.is_replacing || state_.has_limit()) strained_.reset();
  if (reading.is_replacing) on_pods_replaced();
  if (reading.has_new_pods) on_new_pods(now_s);
  if (reading.measured) measure(reading, *reading.measured);
  advance(reading);

  switch (state_.phase) {
    case GuardPhase::starting: return first_step(now_s);
    case GuardPhase::free: return std::nullopt;
    case GuardPhase::testing:
    case GuardPhase::growing: return next_step(reading);
    default: return limit(now_s);
  }
}

void BottleneckDetector::restore(const BottleneckState& state, double now_s) {
  state_ = state;
  if (state.has_limit()) note_limit_rate();
  measured_s_ = now_s;
  // The backlog is taken to last until this detector's own readings show otherwise.
  if (state.settled || state.phase > GuardPhase::free) busy_s_ = now_s;
}

}  // namespace gantry::scaling

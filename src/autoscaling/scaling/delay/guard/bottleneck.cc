#include "scaling/delay/guard/bottleneck.h"

#include <algorithm>
#include <cmath>

#include "scaling/delay/time_scales.h"

namespace gantry::scaling {
namespace {

constexpr double kComparableGrowth = 1.3;  // The noise of a measurement hides the effect of a smaller change.
// A change of size pays if the throughput changes by this power of it: doubling must bring a third more.
constexpr double kPayingPower = 0.4;
constexpr double kUndoingPower = 0.7;         // the same, to end a limit
constexpr double kContentionPowerMin = -1.5;  // A steeper fall is a slowdown that coincided with the scale-out.
constexpr double kVerdictSeconds = 120;       // New pods may be slow for this long. A later change is one of the limit.
constexpr double kLimitKeptSeconds = 300;
constexpr double kSpareReplicas = 1.1;  // lets the throughput rise when the limit does
constexpr double kBestKept = 0.995;     // at each reading without a backlog, because a release can be slower
constexpr double kStep = 1.5;
constexpr double kPaidStep = 2;
constexpr double kOvergrown = 3;  // times the size before the backlog
constexpr double kStepMax = 4;

int32_t grown(double replicas, double factor) {
  return static_cast<int32_t>(std::ceil(std::min(replicas * factor, 1e6)));
}

}  // namespace

void BottleneckDetector::compare(const Reading& reading, const Measurement& measured) {
  if (reading.at_s - resized_s_ > kVerdictSeconds) return base_.reset();
  const double growth = std::log(static_cast<double>(reading.replicas) / base_->replicas);
  if (std::abs(growth) < std::log(kComparableGrowth) || (limit_ && !measured.is_long)) return;
  double power = std::log(measured.rate / base_->rate) / growth;
  // Offsets are noisy if handlers are slow. A shared limit would also have changed the handling time with the size.
  if (measured.is_long && reading.handling_s > 0 && base_->handling_s > 0)
    power = std::max(power, 1 - std::log(reading.handling_s / base_->handling_s) / growth);
  // A rebalance commits what slow handlers had finished, so their first window is often too high.
  awaits_verdict_ = is_testing_ && reading.has_slow_handlers && !measured.is_long && power >= kPayingPower;
  if (awaits_verdict_) return;
  has_paid_ = power >= (limit_ ? kUndoingPower : kPayingPower);
  if (has_paid_) {
    // The replicas themselves are this fast now. But a scale-out can seem to pay by chance, and a lower value would
    // then justify the larger size for good, so it must also have brought more than the group consumed before.
    if (growth < 0 || !calm_ || measured.rate > kComparableGrowth * calm_->rate)
      best_ = std::max(base_->per_replica(), measured.rate / reading.replicas);
  }
  if (has_paid_ || (growth > 0 && power < kContentionPowerMin)) {
    limit_.reset();
    base_.reset();
  } else if (growth > 0 && reading.is_busy) {
    limit_ = {{reading.replicas, measured.rate}, reading.at_s};
  }
}

void BottleneckDetector::measure(const Reading& reading, const Measurement& measured) {
  // The lower rate is the one after a slowdown, and makes the next scale-out look better rather than worse.
  const Throughput lower{reading.replicas, std::min(measured.rate, measured.recent_rate), reading.handling_s};
  if (last_ && last_->replicas != reading.replicas) {
    // Steps in one direction add up until they can be judged.
    if (!base_ || (settled_ && (settled_->replicas < reading.replicas) != (base_->replicas < settled_->replicas)))
      base_ = settled_;
    resized_s_ = reading.at_s;
  }
  last_ = limit_ ? Throughput{reading.replicas, measured.rate} : lower;
  measured_s_ = reading.at_s;
  awaits_verdict_ = false;
  if (measured.is_long || best_ == 0) best_ = std::max(best_, lower.per_replica());
  if (reading.at_s - busy_s_ > TimeScales::kMinute && !limit_) {
    calm_ = {reading.replicas, measured.rate};
    best_ = std::lerp(calm_->per_replica(), best_, kBestKept);
  }
  // A group that has caught up can show that a scale-out paid, but not that it failed.
  if (base_ && (reading.is_busy || reading.replicas > base_->replicas)) compare(reading, measured);
  if (!reading.is_busy) return;
  settled_ = lower;
  // No verdict will come any more, as at the maximum. If the replicas share no limit, the scale-in will show that.
  if (!limit_ && calm_ && reading.at_s - resized_s_ > kVerdictSeconds &&
      reading.replicas >= kOvergrown * calm_->replicas && measured.rate < calm_->rate)
    limit_ = {{reading.replicas, measured.rate}, reading.at_s};
  is_testing_ = is_testing_ || limit_ || (calm_ && lower.per_replica() < kSlowShare * calm_->per_replica());
}

Bottleneck BottleneckDetector::limit_at(double now_s) {
  const int32_t before = calm_ ? std::min(calm_->replicas, limit_->tried.replicas) : 1;
  const int32_t useful = std::max(before, grown(last_->rate / best_, kSpareReplicas));
  const bool has_returned = last_->replicas <= std::max(useful, limit_->tried.replicas - 1);
  // The interval starts after the HPA's scale-down window, which would otherwise fill half of it.
  const bool is_returning = !has_returned && !limit_->probe && now_s - resized_s_ < kLimitKeptSeconds;
  const bool was_ignored = now_s - limit_->found_s > probe_interval_s_ + kLimitKeptSeconds;
  if (is_returning || was_ignored) limit_ = {limit_->tried, now_s};
  const double probe_in_s = std::max(0.0, limit_->found_s + probe_interval_s_ - now_s);
  // A probe starts from the smaller size, or each one would be larger than the last.
  if (probe_in_s == 0 && !limit_->probe && has_returned) limit_->probe = grown(last_->replicas, kStep);
  return {std::max(useful, limit_->probe.value_or(0)), limit_->tried, useful, probe_in_s};
}

std::optional<Bottleneck> BottleneckDetector::update(const Reading& reading) {
  first_ = first_.value_or(reading);
  if (reading.is_busy || (limit_ && reading.is_late == true)) busy_s_ = reading.at_s;
  if (reading.at_s - busy_s_ > (limit_ ? kLimitKeptSeconds : TimeScales::kMinute)) {
    base_ = settled_ = std::nullopt;
    limit_.reset();
    is_testing_ = has_paid_ = false;
  }
  if (reading.measured) measure(reading, *reading.measured);
  if (limit_) return limit_at(reading.at_s);

  // The previous scaler may have known a limit. It would have scaled a late group out if that helped.
  was_on_time_ = was_on_time_ || reading.is_late == false;
  is_testing_ = is_testing_ || (!was_on_time_ && reading.is_late == true);
  if (!last_ && !was_on_time_ && first_->replicas > 0 && reading.at_s - first_->at_s < kVerdictSeconds)
    return Bottleneck{grown(std::max(2, first_->replicas), kPaidStep)};
  if (!is_testing_ || !last_ || reading.at_s - measured_s_ > kLimitKeptSeconds) return std::nullopt;
  if (awaits_verdict_) return Bottleneck{last_->replicas};
  // If each replica is slow by itself, one step can cover the arrivals.
  const bool may_cover = has_paid_ || !settled_ || (calm_ && settled_->replicas <= calm_->replicas);
  const double needed = may_cover ? reading.arrival_rate / last_->rate : 0;
  return Bottleneck{
      grown(last_->replicas, std::clamp(needed, has_paid_ || !was_on_time_ ? kPaidStep : kStep, kStepMax))};
}

}  // namespace gantry::scaling

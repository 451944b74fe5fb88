#include "scaling/delay/bottleneck.h"

#include <algorithm>
#include <cmath>

namespace gantry::scaling {
namespace {

// Throughput is measured from commits, so smaller differences than these may be noise.
constexpr double kComparableGrowth = 1.4;
constexpr double kThroughputNoise = 0.15;
constexpr double kUsefulEfficiency = 0.75;  // throughput per replica, as a share of that at the smaller size
constexpr int64_t kScaleOutWaitMs = 120'000;
constexpr int64_t kEpisodeGapMs = 60'000;

bool is_larger(const Throughput& now, const Throughput& base) {
  return now.replicas >= kComparableGrowth * base.replicas;
}

bool pays_off(const Throughput& now, double per_replica) { return now.per_replica() > kUsefulEfficiency * per_replica; }

}  // namespace

void BottleneckDetector::set_limit(const Throughput& tried, double per_replica, int64_t now_ms) {
  const double rate = std::max(base_->rate, tried.rate);
  const double needed = per_replica > 0 ? std::ceil(rate / per_replica - kThroughputNoise) : 1;
  base_ = Throughput{static_cast<int32_t>(std::clamp<double>(needed, 1, tried.replicas)), rate};
  tried_ = tried;
  probe_at_ms_ = now_ms + probe_interval_ms_;
}

// Consumers that have only become slower gain from a scale-out, so one has to be tried first. A group that falls
// further behind and still does not grow is at its maximum.
void BottleneckDetector::look_for_limit(const Throughput& now, const Reading& reading) {
  if (base_ && is_larger(now, *base_)) {
    if (!pays_off(now, base_->per_replica()))
      return set_limit(now, std::max(capacity_, base_->per_replica()), reading.at_ms);
    capacity_ = now.per_replica();
  } else if (base_ && now.replicas > base_->replicas) {
    return;
  } else if (base_ && now.replicas == base_->replicas) {
    base_ = now;
    const bool stuck = reading.lag_grows && reading.at_ms - base_since_ms_ >= kScaleOutWaitMs;
    if (stuck && now.per_replica() * kComparableGrowth < capacity_ && now.replicas > 1)
      set_limit(now, capacity_, reading.at_ms);
    return;
  }
  base_ = now;
  base_since_ms_ = reading.at_ms;
}

void BottleneckDetector::check_limit(const Throughput& now, int64_t now_ms) {
  if (now.replicas == base_->replicas) {
    // The limit has moved, or the replicas that were removed did help.
    if (std::abs(now.rate - base_->rate) > kThroughputNoise * base_->rate) probe_at_ms_ = now_ms;
    base_ = now;
  } else if (is_larger(now, *base_) && pays_off(now, base_->per_replica())) {
    base_ = now;
    probe_at_ms_ = now_ms;
  } else if (is_larger(now, *base_) && now.rate > (1 + kThroughputNoise) * base_->rate) {
    set_limit(now, base_->per_replica(), now_ms);
  } else if (is_larger(now, *base_)) {
    tried_ = now;
    probe_at_ms_ = now_ms + probe_interval_ms_;
  }
}

std::optional<Bottleneck> BottleneckDetector::update(const Reading& reading) {
  capacity_ = std::max(capacity_, reading.learned_capacity);
  if (reading.saturated) saturated_ms_ = reading.at_ms;
  if (reading.at_ms - saturated_ms_ > (tried_ ? probe_interval_ms_ : kEpisodeGapMs)) {
    base_.reset();
    tried_.reset();
  }
  if (reading.throughput && tried_) {
    check_limit(*reading.throughput, reading.at_ms);
  } else if (reading.throughput) {
    look_for_limit(*reading.throughput, reading);
  }
  // Probes have reached the size that once brought nothing.
  if (tried_ && base_->replicas >= tried_->replicas) {
    tried_.reset();
    capacity_ = base_->per_replica();
  }
  if (!tried_) return std::nullopt;
  return Bottleneck{*tried_, base_->replicas, std::max<int64_t>(0, probe_at_ms_ - reading.at_ms)};
}

}  // namespace gantry::scaling

// The trigger options of docs/autoscaling/delay-target.md as values.
#pragma once

#include <optional>

namespace gantry::scaling {

inline constexpr double kLateShareMax = 0.01;      // A target is for 99 % of the messages.
inline constexpr double kStartupSecondsMax = 900;  // A longer wait is a quota or a fault, which no plan can cover.

struct DelayOptions {
  std::optional<double> target_s;          // absent: the lag threshold proposes the replica count
  std::optional<double> replica_capacity;  // messages per second; absent: learned
  std::optional<double> rebalance_cost_s;  // absent: no scale-out is declined
  std::optional<double> startup_s{};       // until a new replica works; a longer measurement replaces it
  int consumers_per_replica = 1;
  double commit_interval_s = 5;             // how far committed offsets may trail the work; RocketMQ's clients use 5 s
  std::optional<bool> detect_bottleneck{};  // absent: on with a target
  double bottleneck_probe_s = 600;

  bool enabled() const { return target_s || rebalance_cost_s || detects_bottleneck(); }
  bool detects_bottleneck() const { return detect_bottleneck.value_or(target_s.has_value()); }
};

}  // namespace gantry::scaling

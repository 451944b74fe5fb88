// What a survey assumes, and what it finds for one group or workload.
#pragma once

#include <optional>

#include "scaling/delay_options.h"
#include "survey/proven_rate.h"

namespace gantry::survey {

inline constexpr std::size_t kChartPointsMax = 336;  // two weeks in hours
using scaling::kLateShareMax;

struct Assumptions {
  std::int64_t target_delay_ms = 60'000;
  std::int64_t startup_ms = 30'000;
  std::int64_t rebalance_pause_ms = 10'000;
  std::optional<std::int32_t> queues{};  // of each RocketMQ topic for which Prometheus has no count

  double target_s() const { return static_cast<double>(target_delay_ms) / 1'000; }
};

// A replica is a group's member, or a workload's pod.
struct Usage {
  double replica_hours = 0;
  double late_share = 0;  // of the messages, from 0 to 1
};

// The replicas in each step of a grid; NaN where the series do not cover it.
struct Sizes {
  Values real;
  Values predicted;
  Values late{};  // messages, as recorded
};

// Means over an equal part of the history.
struct ChartPoint {
  double replicas = 0;
  double predicted_replicas = 0;
  bool has_late_messages = false;
};

struct Estimate {
  double covered_hours = 0;  // Both usages are for this part of the history.
  std::optional<Usage> real{};
  std::optional<Usage> predicted{};
  bool is_lower_bound = false;  // The members may be faster than proven, and so save more.
  bool may_be_late = false;     // The model cannot tell whether it meets the target.
  bool is_stuck = false;        // It has stopped committing while messages wait, and so has no prediction.
  bool is_pinned = false;       // It ran with no more replicas than its policy's minimum.
  double target_s = 0;
  double peak_replicas = 0;          // as recorded
  std::string reason{};              // why there is no prediction
  std::vector<std::string> notes{};  // sentences
  Grid grid{};
  std::vector<std::optional<ChartPoint>> chart{};  // over the whole grid; empty where nothing is covered

  double saved_hours() const { return predicted ? real->replica_hours - predicted->replica_hours : 0; }
  double saving_share() const { return saved_hours() == 0 ? 0 : saved_hours() / real->replica_hours; }
  bool meets_target() const { return predicted && !may_be_late && predicted->late_share <= kLateShareMax; }
  bool misses_target() const { return is_stuck || (predicted && !meets_target() && !may_be_late); }
  bool might_miss_target() const { return predicted ? may_be_late : was_late() && !is_stuck; }
  bool was_late() const { return is_stuck || (real && real->late_share > kLateShareMax); }

  // Sets the chart, and the hours of the usages. The real one must exist.
  void set_sizes(const Sizes& sizes);
};

struct GroupResult : Estimate {
  std::string cluster{};
  std::string group{};
  bool is_kafka = false;
  Names topics{};
  ProvenRate rate{};
  std::int32_t queues = 0;
  bool is_idle = false;  // Nothing arrived, and nothing was consumed.
};

// What Kubernetes and KEDA recorded when a ScaledObject was applied.
struct Creation {
  std::int64_t at_ms = 0;  // Unix time
  std::optional<std::int32_t> replicas{};
  bool took_over_hpa = false;
};

struct WorkloadResult : Estimate {
  std::string namespace_name{};
  std::string name{};  // of the ScaledObject
  Names groups{};
  std::optional<double> cores{};       // that one pod requests
  std::optional<Creation> creation{};  // If it is set, the object is applied, and all figures are for the time since.
  std::optional<double> earlier_pod_hours{};  // at the size of its creation, for the covered hours
  std::string no_saving_reason{};             // why an applied object with recorded figures lacks those hours

  double real_saved_hours() const { return earlier_pod_hours ? *earlier_pod_hours - real->replica_hours : 0; }
  double real_saving_share() const { return earlier_pod_hours ? real_saved_hours() / *earlier_pod_hours : 0; }
};

std::string percent_text(double share);  // "12 %", "0.3 %"

}  // namespace gantry::survey

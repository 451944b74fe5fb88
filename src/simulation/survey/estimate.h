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
};

// Means over an equal part of the history.
struct ChartPoint {
  double replicas = 0;
  double predicted_replicas = 0;
};

struct Estimate {
  double covered_hours = 0;  // Both usages are for this part of the history.
  std::optional<Usage> real{};
  std::optional<Usage> predicted{};
  bool is_lower_bound = false;       // The members may be faster than proven, and so save more.
  bool may_be_late = false;          // The model cannot tell whether it meets the target.
  std::string reason{};              // why there is no prediction
  std::vector<std::string> notes{};  // sentences
  Grid grid{};
  std::vector<std::optional<ChartPoint>> chart{};  // over the whole grid; empty where nothing is covered

  double saved_hours() const { return predicted ? real->replica_hours - predicted->replica_hours : 0; }
  double saving_share() const { return saved_hours() == 0 ? 0 : saved_hours() / real->replica_hours; }
  bool meets_target() const { return predicted && !may_be_late && predicted->late_share <= kLateShareMax; }
  bool misses_target() const { return predicted && !meets_target() && !may_be_late; }

  // Sets the hours of both usages, which must exist, and the chart.
  void set_sizes(const Sizes& sizes);
};

struct GroupResult : Estimate {
  std::string cluster{};
  std::string group{};
  bool is_kafka = false;
  Names topics{};
  ProvenRate rate{};
  std::int32_t queues = 0;
};

struct WorkloadResult : Estimate {
  std::string namespace_name{};
  std::string name{};  // of the ScaledObject
  Names groups{};
  std::optional<double> cores{};  // that one pod requests
};

std::string percent_text(double share);  // "12 %", "0.3 %"

}  // namespace gantry::survey

// Predicts what a delay target would have changed for one group, by running the simulator on its recorded arrivals.
#pragma once

#include <optional>

#include "scaling/delay_options.h"
#include "survey/history.h"
#include "survey/proven_rate.h"

namespace gantry::survey {

inline constexpr std::size_t kChartPointsMax = 336;  // two weeks in hours
using scaling::kLateShareMax;

struct Assumptions {
  std::int64_t target_delay_ms = 60'000;
  std::int64_t startup_ms = 30'000;
  std::int64_t rebalance_pause_ms = 10'000;
  std::optional<std::int32_t> queues{};  // of each RocketMQ topic for which Prometheus has no count
};

struct Usage {
  double replica_hours = 0;
  double late_share = 0;  // of the messages, from 0 to 1
};

// Means over an equal part of the history.
struct ChartPoint {
  double members = 0;
  double predicted_replicas = 0;
};

struct GroupResult {
  std::string cluster;
  std::string group;
  bool is_kafka = false;
  Names topics{};
  double covered_hours = 0;  // Both usages are for this part of the history.
  std::optional<Usage> real{};
  std::optional<Usage> predicted{};
  std::string reason{};  // why there is no prediction
  ProvenRate rate{};
  std::int32_t queues = 0;
  std::vector<std::string> notes{};  // sentences
  Grid grid{};
  std::vector<std::optional<ChartPoint>> chart{};  // over the whole grid; empty where nothing is covered

  double saved_hours() const { return predicted ? real->replica_hours - predicted->replica_hours : 0; }
  double saving_share() const { return saved_hours() == 0 ? 0 : saved_hours() / real->replica_hours; }
};

GroupResult predict(const GroupHistory& history, const Assumptions& assumptions);

}  // namespace gantry::survey

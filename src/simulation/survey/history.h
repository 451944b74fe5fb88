// What Prometheus has recorded of one group, and the flow of messages that follows from it.
#pragma once

#include <optional>

#include "survey/queries.h"

namespace gantry::survey {

// How a topic's messages are spread, if one partition has far more than its share.
struct Skew {
  double hot_share = 0;    // of the busiest partition
  double usual_share = 0;  // the median
};

struct HotPartition {
  Skew skew;
  Values produced;
  Values committed;
};

// Each has a value for every point of the grid, or is empty if Prometheus lacks the series.
struct TopicHistory {
  Values produced;
  Values committed;
  Values lag{};
  std::int32_t queues = 0;  // or partitions; 0: unknown
  std::optional<HotPartition> hot{};
  double least_share = 0;  // of the messages, in the Kafka partition with the fewest; 0: unknown
};

struct GroupHistory {
  std::string cluster;
  std::string group;
  bool is_kafka = false;
  Grid grid{};
  Values members{};
  std::map<std::string, TopicHistory> topics{};
  std::string failure{};    // why its queries failed
  std::string skipped{};    // why it was not read
  double cycle_max_s = 0;   // as in Exporter
  Names required_topics{};  // A trigger names these, so their messages count even if the group no longer reads them.
};

// The part of the history from that time on. It has at least one step.
GroupHistory history_since(GroupHistory history, std::int64_t start_ms);

// One value for each step. A step that is not covered has 0.
struct Flow {
  Values arrived;
  Values consumed;
  Values lag;  // at the start of the step; in a GroupFlow, only the messages that still wait
};

std::size_t commits_end(const Flow& flow);  // the step after the last one with a commit; 0 without any

struct GroupFlow {
  Grid grid;
  Values members;  // the most in each step; NaN for a step that the series do not cover
  std::map<std::string, Flow> topics;
  Flow total;
  Names left_topics;          // Their messages do not count after their last commit, if they have one.
  std::optional<Flow> hot{};  // a part of `total`, if one topic has nearly all messages and a hot partition
  Skew skew{};
  double commit_interval_s = 0;  // in the topic with the most messages
};

// Errors: not_found, with the reason why the history shows no flow, or only a part of it.
Result<GroupFlow> flow_of(const GroupHistory& history);

inline constexpr const char* kNeverMoved = "its committed offsets never moved";

double sum_of(std::span<const double> values);  // without the unknown ones

// These are 0 without values.
double quantile_of(Values values, double share);
double median_of(Values values);

}  // namespace gantry::survey

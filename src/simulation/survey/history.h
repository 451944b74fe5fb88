// What Prometheus has recorded of one group, and the flow of messages that follows from it.
#pragma once

#include "survey/queries.h"

namespace gantry::survey {

// Each has a value for every point of the grid, or is empty if Prometheus lacks the series.
struct TopicHistory {
  Values produced;
  Values committed;
  Values lag{};
  std::int32_t queues = 0;  // or partitions; 0: unknown
};

struct GroupHistory {
  std::string cluster;
  std::string group;
  bool is_kafka = false;
  Grid grid{};
  Values members{};
  std::map<std::string, TopicHistory> topics{};
  std::string failure{};  // why it could not be read
};

// One value for each step. A step that is not covered has 0.
struct Flow {
  Values arrived;
  Values consumed;
  Values lag;  // at the start of the step
};

struct GroupFlow {
  Grid grid;
  Values members;  // the most in each step; NaN for a step that the series do not cover
  std::map<std::string, Flow> topics;
  Flow total;
  Names left_topics;  // Their messages do not count after their last commit, if they have one.
};

// Errors: not_found, with the reason why the history shows no flow.
Result<GroupFlow> flow_of(const GroupHistory& history);

// The share of the arrivals that waited longer than the target, if each topic was consumed in order.
double late_share_of(const GroupFlow& flow, double target_s);

double sum_of(std::span<const double> values);  // without the unknown ones

}  // namespace gantry::survey

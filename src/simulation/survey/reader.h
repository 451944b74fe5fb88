// Plans the queries of a survey, and turns their results into the histories of groups. The caller runs the queries.
#pragma once

#include "survey/clusters.h"
#include "survey/history.h"

namespace gantry::survey {

inline constexpr std::size_t kGroupTopicsMax = 200;  // A group with more, such as a mirror, gets no figure.

struct Selection {
  std::string selector;  // PromQL matchers, without braces
  std::string cluster_label;
};

// Groups of one cluster that are read together.
struct Batch {
  std::string cluster;
  Scope scope;
  Grid grid;
  std::map<std::string, Names> groups{};         // with their topics
  std::map<std::string, std::int32_t> queues{};  // by topic; 0: unknown
};

struct Plan {
  Grid grid;  // the part of the range in which exporters ran
  std::vector<Batch> batches{};
  std::vector<std::string> warnings{};
};

// Errors: not_found if no known exporter has recorded a group, and those of the queries.
Result<Plan> plan_survey(const RunQuery& run, const Grid& range, const Selection& selection);

// Has an element for each group. If a query fails, the groups are read one by one, and those that fail have the cause.
std::vector<GroupHistory> read_batch(const RunQuery& run, const Batch& batch);

// The clusters for which the exporter has recorded any of these topics.
Result<std::vector<Cluster>> clusters_with_topics(const RunQuery& run, const Scope& scope, const Grid& range,
                                                  const Names& topics);

}  // namespace gantry::survey

// Finds the clusters and groups in a Prometheus, and plans the queries for them. The caller runs the queries.
#pragma once

#include "survey/clusters.h"

namespace gantry::survey {

struct Selection {
  std::string selector;  // PromQL matchers, without braces
  std::string cluster_label{};
  bool is_step_chosen = false;
  Names required_groups{};  // They are read even if their offsets never moved.
};

// Groups of one cluster that are read together.
struct Batch {
  std::string cluster;
  Scope scope;
  Grid grid;
  Matchers identity{};                           // as in Cluster
  std::map<std::string, Names> groups{};         // with their topics
  std::map<std::string, std::int32_t> queues{};  // by topic; 0: unknown
  std::string skipped{};                         // if not empty, why these groups get no queries

  std::size_t pairs() const;       // of a group and a topic
  std::size_t all_queues() const;  // of all pairs
};

struct Plan {
  Grid grid;  // the part of the range in which exporters ran
  std::vector<Batch> batches{};
  std::vector<std::string> warnings{};
};

// Errors: not_found if no known exporter has recorded a group, and those of the queries.
Result<Plan> plan_survey(const RunQuery& run, const Grid& range, const Selection& selection);

// A batch without groups for each cluster that has all these topics. Errors: already_exists if no usual label tells
// two of them apart.
Result<std::vector<Batch>> clusters_with_topics(const RunQuery& run, const Grid& range, const Selection& selection,
                                                bool is_kafka, const Names& topics);

// The option that selects the batch's cluster, ready for a shell.
std::string selector_option(const Batch& batch);

}  // namespace gantry::survey

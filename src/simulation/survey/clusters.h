// Tells apart the clusters in one Prometheus. Exporters whose offsets agree record the same cluster, whatever their
// labels say.
#pragma once

#include "survey/queries.h"

namespace gantry::survey {

using GroupAndTopic = std::pair<std::string, std::string>;

// One exporter process, as far as its labels show.
struct Source {
  const Exporter* exporter = nullptr;
  Labels labels;
  std::map<GroupAndTopic, Values> offsets{};  // on the grid that all sources share
  bool has_exported_group = false;            // as in Scope
};

struct Cluster {
  std::string name;
  const Exporter* exporter = nullptr;   // the one with the longest record
  Matchers matchers;                    // they exclude the other clusters' series
  Matchers identity;                    // they also exclude the clusters that other exporters record
  std::map<std::string, Names> groups;  // with their topics
  Names idle_groups;                    // All samples of their offsets are equal, and there are several.
  bool has_exported_group = false;
};

// Splits the result of Scope::committed_by_source() or produced_by_source().
std::vector<Source> sources_of(const Exporter& exporter, Matrix offsets);

// Sources that differ in `cluster_label`, if that is not empty, are never merged. Names are unique.
std::vector<Cluster> find_clusters(const std::vector<Source>& sources, const Grid& grid,
                                   const std::string& cluster_label);

}  // namespace gantry::survey

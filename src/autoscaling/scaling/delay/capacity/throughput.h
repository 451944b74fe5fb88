// Measures what a replica handles, from the offsets of a period in which the members did not change.
#pragma once

#include <optional>

#include "scaling/delay/evidence/offset_history.h"

namespace gantry::scaling {

// Rates are in messages per second, and for one replica unless noted.
struct ThroughputEvidence {
  // Of partitions that never ran out of messages. Only for them does the throughput equal the capacity.
  struct Measurement {
    double capacity = 0;
    double at_most = 0;    // with the errors of chance and of commit times
    bool of_most = false;  // it covers at least half of the work
  };

  double load = 0;          // what the busiest replica receives on average
  double arrival_rate = 0;  // of the whole group
  double at_least = 0;      // what it has just handled, if every error of the measurement was in its favour
  std::optional<Measurement> worst{};
  bool keeps_up = false;      // no partition is behind
  bool can_shrink = false;    // there are several replicas
  bool is_replacing = false;  // the pods are being replaced, perhaps by faster ones
  bool has_new_pods = false;  // all of them have been
  bool falls_behind = false;  // most partitions are behind, and the lag grows
  bool is_fragile = false;    // A backlog breaks the group's rebalances, so one failed trial is enough.
  // Such a group is scaled out before it can be measured. This is what it had proven when it began to fall behind.
  std::optional<double> outgrown{};
  std::optional<double> recent{};  // what the busiest replica's share of the group's throughput has just been
  bool starts_to_wait = false;     // the first sign of that, long before a measurement is possible
  int32_t replicas = 0;            // that have joined the group
};

ThroughputEvidence measure_throughput(const DelayOptions& options, const OffsetHistory& history, const Flow& flow);

}  // namespace gantry::scaling

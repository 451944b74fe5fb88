// Measures what a replica handles, from the offsets of a period in which the members did not change.
#pragma once

#include <optional>

#include "scaling/delay/offset_history.h"

namespace gantry::scaling {

// Rates are in messages per second, and for one replica unless noted.
struct ThroughputEvidence {
  // Of partitions that never ran out of messages. Only for them does the throughput equal the capacity.
  struct Measurement {
    double capacity = 0;
    double at_most = 0;    // with the errors of chance and of commit times
    bool of_most = false;  // it covers at least half of the work
  };

  double load = 0;      // what the busiest replica receives on average
  double at_least = 0;  // what it has just handled, if every error of the measurement was in its favour
  std::optional<Measurement> worst;
  std::optional<double> saturated;  // the whole group's throughput, if nearly all partitions were behind
  bool keeps_up = false;            // no partition is behind
  bool can_shrink = false;          // there are several replicas
  bool falls_behind = false;        // most partitions are behind, and the lag grows
};

// Whether so many partitions are behind that idle replicas cannot explain a low throughput.
bool is_saturated(const Flow& flow);

// Whether the partitions that are behind have at least half of the work.
bool is_mostly_behind(const Flow& flow);

ThroughputEvidence measure_throughput(const DelayOptions& options, const OffsetHistory& history, const Flow& flow);

}  // namespace gantry::scaling

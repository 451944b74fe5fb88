// All that the bottleneck detector remembers of a group. It is plain data, so that it can be stored.
#pragma once

#include <cstdint>
#include <optional>

namespace gantry::scaling {

struct Throughput {
  int32_t replicas = 0;   // that have a partition
  double rate = 0;        // messages per second
  double handling_s = 0;  // as the warm members report it; 0: unknown

  double per_replica() const { return rate / replicas; }
};

//   Phase      The group may have                  It begins when
//   starting   twice its first size                The scaler knows nothing about the group.
//   free       any size                            The group is on time at the start, or its backlog has gone.
//   testing    one step more than it has measured  Its replicas have become slow.
//   growing    at least twice that size            A step has paid, or the group is late at the start.
//   returning  what its throughput keeps busy      A step has not paid.
//   limited    the same                            The group is back at that size.
//   probing    one step more than that             The limit has held for the probe interval.
enum class GuardPhase { starting, free, testing, growing, returning, limited, probing };

// The maxReplicaCount that would have kept a group within its last shared limit.
struct SuggestedMaximum {
  int32_t replicas = 0;
  double at_s = 0;  // when the group returned to that limit
};

struct BottleneckState {
  GuardPhase phase = GuardPhase::starting;
  double since_s = 0;    // when the phase began
  double resized_s = 0;  // when the current size was first measured

  std::optional<Throughput> last;     // the last measurement; present from `testing` on
  std::optional<Throughput> calm;     // the last one without a backlog
  std::optional<Throughput> settled;  // the last one of the busy group
  std::optional<Throughput> base;     // the same at an earlier size, while the verdict on the change is open
  std::optional<Throughput> tried;    // the size that did not pay; present exactly while there is a limit
  double best = 0;                    // the rate of one replica that nothing slows down
  int32_t probe = 0;                  // the size while probing
  std::optional<SuggestedMaximum> suggested;

  bool has_limit() const { return phase >= GuardPhase::returning; }
};

}  // namespace gantry::scaling

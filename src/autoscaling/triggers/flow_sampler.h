// Turns the lag readings of a trigger into the offsets that a delay target needs: those of the group's own messages.
//
// A filter leaves out the messages of other groups. A repartition topic of Kafka Streams adds no arrivals, but its
// backlog counts as the input records that it came from. Background topics are left out. Pure.
#pragma once

#include <optional>
#include <vector>

#include "backlog/reading.h"
#include "base/error.h"
#include "scaling/delay/flow.h"

namespace gantry::triggers {

class FlowSampler {
 public:
  using Readings = std::vector<Result<lag::LagReading>>;

  // For readings with a gap: their known parts, with an empty place for each lost queue, so that the history continues.
  Readings with_lost_queues(const Readings& readings) const;

  // Returns nothing when an offset is unknown. Partitions with the same index share a slot if their topics have the same
  // LagReading::task_group. FlowSample::partition_name refers to `readings`.
  std::optional<scaling::FlowSample> sample(const Readings& readings, bool shared_queues, std::int64_t now_ms);

 private:
  // One input queue, with the part of the repartition topics that has its index.
  struct Queue {
    std::int64_t end = 0;
    std::int64_t committed = 0;
    std::int64_t first_end = 0;  // at the first reading
    std::int64_t derived_committed = 0;
    double produced = 0;  // these two count the group's own messages
    double consumed = 0;
    bool derived_was_larger = false;           // of the two backlogs, at the last reading
    bool is_lost = false;                      // at the last reading
    std::optional<std::int64_t> read_at_ms{};  // of its last reading in which it was not lost
    lag::SampledTotals sampled{};
    std::size_t topic = 0;  // these three name it
    std::string broker{};
    std::int32_t id = 0;
  };
  struct Derived {
    std::int64_t lag = 0;  // without what only waits for the next commit
    std::int64_t committed = 0;
  };

  // Sums of offsets.
  struct Totals {
    std::int64_t input_end = 0;
    std::int64_t input_committed = 0;
    std::int64_t derived_end = 0;
    std::int64_t at_ms = 0;
  };

  void measure_inputs_per_output(const Readings& readings, std::int64_t now_ms);
  static std::vector<Derived> read_derived(const Readings& readings, std::size_t queues);
  // Returns the group's own messages that the queue received while it was lost.
  double advance(Queue& queue, const lag::QueueReading& reading, double own_share, double lag_share,
                 Derived derived) const;

  std::vector<Queue> queues_;
  std::optional<Totals> first_;         // at the first reading
  std::optional<Totals> first_commit_;  // at the window's first reading that showed a commit
  Totals next_window_;
  std::int64_t input_committed_ = 0;
  double inputs_per_output_ = 0;
};

}  // namespace gantry::triggers

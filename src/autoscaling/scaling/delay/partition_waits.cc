#include "scaling/delay/partition_waits.h"

#include <algorithm>
#include <limits>

namespace gantry::scaling {
namespace {

constexpr double kStallMessages = 5;  // a partition that could have consumed these, and did not, is stalled

// The lowest throughput at which each message after `offset` is consumed by its deadline.
double due_rate_of(const TimeScales& scales, const OffsetHistory& history, size_t partition, double offset,
                   double wait_s) {
  if (wait_s >= scales.deadline()) return std::numeric_limits<double>::infinity();
  double rate = 0;
  for (auto point = history.points().rbegin(); point != history.points().rend(); ++point) {
    const double waiting = point->partitions[partition].produced - offset;
    const double age_s = std::min(history.now().at_s - point->at_s, wait_s);
    if (waiting <= 0) break;
    rate = std::max(rate, waiting / (scales.deadline() - age_s));
  }
  return rate;
}

}  // namespace

void measure_waits(const TimeScales& scales, const FlowSample& sample, const OffsetHistory& history, Flow& flow) {
  const bool has_members = sample.members != 0;
  const double partitions = static_cast<double>(flow.partitions.size());
  const double partition_capacity = flow.capacity.best * std::max(1, flow.size.joined) / partitions;
  const double stall_s =
      std::max(scales.commit_gap(), partition_capacity > 0 ? kStallMessages / partition_capacity : 0);
  for (size_t i = 0; i < flow.partitions.size(); ++i) {
    const OffsetHistory::Offsets& now = history.now().partitions[i];
    PartitionFlow& partition = flow.partitions[i];
    partition.slot = sample.partitions[i].slot.value_or(static_cast<int32_t>(i));
    flow.slots = std::max(flow.slots, partition.slot + 1);
    if (sample.partitions[i].lag <= 0) continue;

    // Since its last commit, the consumer has probably kept its pace.
    const double uncommitted_s = has_members ? now.commit_age_s : 0;
    const double pace = std::min(partition.arrival_rate, flow.arrival_rate * partition.share * 2);
    partition.backlog = std::max(0.0, sample.partitions[i].lag - pace * uncommitted_s);
    const double position = now.produced - partition.backlog;
    partition.wait_s = history.age_at(i, position);
    partition.due_rate = due_rate_of(scales, history, i, position, partition.wait_s);
    partition.behind = flow.rates_known && history.age_at(i, now.consumed) > scales.behind();
    partition.idle_s = now.idle_s;
    partition.stalled = now.idle_s >= stall_s;
  }
}

void find_blocked(const TimeScales& scales, Flow& flow) {
  double others_wait_s = 0;
  size_t stalled = 0;
  bool others_advance = false;
  for (const PartitionFlow& partition : flow.partitions) {
    if (partition.stalled) {
      ++stalled;
    } else {
      others_wait_s = std::max(others_wait_s, partition.wait_s);
      others_advance = others_advance || (partition.consume_rate > 0 && partition.idle_s == 0);
    }
  }
  const bool others_keep_up = others_advance && others_wait_s <= scales.behind() + scales.commit;
  // Where the other partitions are empty, a working group shows no commits.
  const bool group_works = others_advance || (2 * stalled < flow.partitions.size() && flow.size.joined > 0);
  for (PartitionFlow& partition : flow.partitions) {
    const bool stands_out = others_keep_up && partition.wait_s > others_wait_s + scales.commit_gap();
    partition.blocked = partition.stalled && (stands_out || (group_works && partition.idle_s > scales.target));
  }
}

}  // namespace gantry::scaling

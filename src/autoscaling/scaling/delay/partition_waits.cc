#include "scaling/delay/partition_waits.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace gantry::scaling {
namespace {

constexpr double kStallMessages = 5;     // a partition that could have consumed these, and did not, is stalled
constexpr double kSetAsideFactor = 1.3;  // times the median age; a smaller difference is chance
// A slow replica's offsets also stall, but only briefly compared with the wait that builds up behind them.
constexpr double kStalledWaitShare = 0.25;
// A reading uses the reports that the previous one requested, and another scaler replica may get the polls in between.
constexpr int64_t kReportedQueuesKeptMs = 120'000;
constexpr double kNoBound = std::numeric_limits<double>::infinity();

// The messages a second that a partition's consumer is assumed to have handled since it was last heard of. It is
// the partition's arrival rate, unless that is a burst.
double pace_of(const PartitionFlow& partition, const Flow& flow) {
  return std::min(partition.arrival_rate,
                  2 * std::min(flow.arrival_rate, flow.average_rate) * partition.share / partition.weight);
}

// For each partition, the most messages that can be waiting for a thread, according to the reports.
std::vector<double> reported_backlogs(const FlowSample& sample, const Flow& flow) {
  std::vector<double> backlogs(flow.partitions.size(), kNoBound);
  double members = 0, running_in_all = 0;
  for (const MemberReport& report : sample.reports) {
    if (sample.at_ms - report.at_ms > kReportedQueuesKeptMs) continue;
    double unfinished = 0, rate = 0;
    const auto can_run = [&](const MemberReport::Queue& queue) {
      return report.is_ordered ? std::min(1.0, queue.unfinished) : queue.unfinished;
    };
    double runnable = 0;
    for (const MemberReport::Queue& queue : report.queues) {
      unfinished += queue.unfinished;
      runnable += can_run(queue);
    }
    for (const MemberReport::Topic& topic : report.topics) rate += topic.rate;
    const double running = std::min<double>(runnable, report.threads);
    ++members;
    running_in_all += running;
    // A member with a long queue may have fallen further behind since its report.
    const bool kept_pace = unfinished - running <= rate * flow.scales.commit_gap();
    const double paced_s = kept_pace ? static_cast<double>(sample.at_ms - report.at_ms) / 1'000 : 0;
    for (const MemberReport::Queue& queue : report.queues) {
      if (queue.partition < 0 || flow.shared) continue;
      const double waiting =
          queue.unfetched + queue.unfinished - (running > 0 ? can_run(queue) * running / runnable : 0);
      double& backlog = backlogs[queue.partition];
      backlog = std::min(backlog, waiting - paced_s * pace_of(flow.partitions[queue.partition], flow));
    }
  }
  if (flow.shared && members > 0)
    backlogs.front() = sample.partitions.front().lag - running_in_all / members * flow.size.workers;
  return backlogs;
}

double shortest_stall_s(const Flow& flow) {
  const auto count = static_cast<double>(flow.partitions.size());
  const double partition_capacity = flow.capacity.best * std::max(1, flow.size.joined) / count;
  return std::max(flow.scales.commit_gap(), partition_capacity > 0 ? kStallMessages / partition_capacity : 0);
}

bool has_stalled_lately(const OffsetHistory& history, size_t partition, double stall_s, double within_s) {
  for (auto point = history.points().rbegin();
       point != history.points().rend() && history.now().at_s - point->at_s <= within_s; ++point) {
    if (point->partitions[partition].idle_s >= stall_s) return true;
  }
  return false;
}

// A real backlog delays all of a consumer's partitions alike. Slow messages in some of them do not change the median.
double median_age_s(const Flow& flow) {
  std::vector<std::pair<double, double>> waits;
  waits.reserve(flow.partitions.size());
  for (const PartitionFlow& partition : flow.partitions) waits.emplace_back(partition.oldest_s, partition.share);
  std::ranges::sort(waits);
  double share = 0;
  for (const auto& [wait_s, part] : waits) {
    share += part;
    if (share > 0.5) return wait_s;
  }
  return 0;
}

// The lowest throughput at which each message of the backlog is consumed by its deadline.
double due_rate_of(const OffsetHistory& history, size_t index, const PartitionFlow& partition, double deadline_s) {
  if (partition.wait_s >= deadline_s) return kNoBound;
  const double offset = history.now().partitions[index].produced - partition.backlog;
  double rate = 0;
  for (auto point = history.points().rbegin(); point != history.points().rend(); ++point) {
    const double waiting = point->partitions[index].produced - offset;
    const double age_s = std::min(history.now().at_s - point->at_s, partition.wait_s);
    if (waiting <= 0) break;
    rate = std::max(rate, waiting / (deadline_s - age_s));
  }
  return rate;
}

}  // namespace

bool stall_explains_wait(const OffsetHistory& history, const Flow& flow, size_t partition, double within_s) {
  const double stall_s = std::max(shortest_stall_s(flow), kStalledWaitShare * flow.partitions[partition].wait_s);
  return has_stalled_lately(history, partition, stall_s, within_s);
}

void measure_waits(const FlowSample& sample, const OffsetHistory& history, bool sets_aside, Flow& flow) {
  const TimeScales& scales = flow.scales;
  const double stall_s = shortest_stall_s(flow);
  const std::vector<double> reported = reported_backlogs(sample, flow);
  for (size_t i = 0; i < flow.partitions.size(); ++i) {
    const OffsetHistory::Offsets& now = history.now().partitions[i];
    PartitionFlow& partition = flow.partitions[i];
    partition.slot = sample.partitions[i].slot.value_or(static_cast<int32_t>(i));
    flow.slots = std::max(flow.slots, partition.slot + 1);
    const double uncommitted = sample.members != 0 ? pace_of(partition, flow) * now.commit_age_s : 0;
    partition.backlog = std::max(0.0, std::min(sample.partitions[i].lag - uncommitted, reported[i]));
    partition.oldest_s = history.age_at(i, now.produced - partition.backlog);
    partition.idle_s = now.idle_s;
    partition.stalled = now.idle_s >= stall_s;
    partition.pinned = has_stalled_lately(history, i, stall_s, scales.throughput_window());
  }

  flow.common_age_s = median_age_s(flow);
  const double common_s = sets_aside && sample.members != 0 ? flow.common_age_s : kNoBound;
  for (size_t i = 0; i < flow.partitions.size(); ++i) {
    const OffsetHistory::Offsets& now = history.now().partitions[i];
    PartitionFlow& partition = flow.partitions[i];
    partition.wait_s = partition.oldest_s;
    const bool may_be_chance = partition.pinned || partition.oldest_s < flow.chance_age_s();
    if (may_be_chance && partition.oldest_s > common_s * kSetAsideFactor) {
      partition.wait_s = common_s;
      partition.backlog = std::min(partition.backlog, now.produced - history.produced_at(i, common_s));
      const bool is_confirmed = reported[i] != kNoBound || !sample.stall_cause.empty();
      partition.blocked = partition.stalled && partition.oldest_s > common_s + scales.behind() &&
                          (is_confirmed || partition.idle_s > scales.hung());
    }
    partition.due_rate = due_rate_of(history, i, partition, scales.deadline());
    partition.behind = flow.rates_known && partition.backlog > 0 &&
                       partition.wait_s + now.commit_age_s > scales.behind() + 2 * flow.usual_age_s;
    flow.backlog += partition.backlog * partition.weight;
    flow.partitions_behind += partition.behind ? 1 : 0;
    flow.share_behind += partition.behind ? partition.share : 0;
  }
}

}  // namespace gantry::scaling

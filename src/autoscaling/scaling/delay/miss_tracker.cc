#include "scaling/delay/miss_tracker.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/words.h"
#include "scaling/delay/summary.h"

namespace gantry::scaling {
namespace {

constexpr double kLateShareSeconds = 150;  // the mean age of the last five minutes
constexpr int64_t kMissStartsAfterMs = 20'000;
constexpr int64_t kMissEndsAfterMs = 60'000;
constexpr int64_t kStartUpMaxMs = 120'000;

std::string name_of(const FlowSample& sample, const Flow& flow, const PartitionFlow& partition) {
  const auto index = static_cast<size_t>(&partition - flow.partitions.data());
  return sample.partition_name ? sample.partition_name(index) : fmt::format("partition {}", index);
}

// What waits behind a pinned offset is late only if that offset does not release by itself.
double counted_wait_s(const PartitionFlow& partition) {
  return partition.hold == Hold::slow_message ? partition.wait_s : partition.oldest_s;
}

// The age at which a message is judged. The time of a commit is an estimate, so a wait counts as late only beyond that
// error. The history must still have the message's arrival.
double due_age_s(const TimeScales& scales) {
  return std::min(scales.target + scales.commit / 2, scales.history() - TimeScales::kDecisionSeconds);
}

// When a wait that changed evenly was above `limit`: the start and the end, as parts of the step.
std::pair<double, double> span_above(double from, double to, double limit) {
  if (from <= limit && to <= limit) return {0, 0};
  if (from > limit && to > limit) return {0, 1};
  const double crossing = (limit - from) / (to - from);
  return to > from ? std::pair(crossing, 1.0) : std::pair(0.0, crossing);
}

// Whether nothing waits, and nothing has arrived for as long as the history reaches.
bool has_been_quiet(const OffsetHistory& history, const Flow& flow) {
  const OffsetHistory::Point& first = history.points().front();
  return history.now().at_s - first.at_s >= flow.scales.history() && history.now().produced == first.produced &&
         std::ranges::all_of(flow.partitions, [](const PartitionFlow& one) { return one.oldest_s == 0; });
}

// Timestamps can be wrong, so they count only for messages that are older than the history.
std::optional<double> longest_wait_s(const FlowSample& sample, const OffsetHistory& history, const Flow& flow) {
  const OffsetHistory::Point& first = history.points().front();
  double longest_s = 0;
  for (size_t i = 0; i < flow.partitions.size(); ++i) {
    double wait_s = flow.partitions[i].oldest_s;
    if (flow.partitions[i].backlog > 0 && sample.partitions[i].consumed() < first.partitions[i].produced) {
      const std::optional<double>& age_s = sample.partitions[i].age_s;
      if (!age_s && !flow.rates_known) return std::nullopt;
      if (age_s) wait_s = std::max(*age_s, std::min(wait_s, history.now().at_s - first.at_s));
    }
    longest_s = std::max(longest_s, wait_s);
  }
  return longest_s;
}

}  // namespace

std::string held_names(const FlowSample& sample, const Flow& flow, Hold hold) {
  const auto count = std::ranges::count(flow.partitions, hold, &PartitionFlow::hold);
  if (count == 0) return {};
  const auto longest = std::ranges::max_element(flow.partitions, {},
                                                [hold](const auto& one) { return one.hold == hold ? one.idle_s : -1; });
  return name_of(sample, flow, *longest) + (count > 1 ? fmt::format(" and {} more", count - 1) : "");
}

void MissTracker::count_late(const OffsetHistory& history, const Flow& flow) {
  const bool continues = history.points().size() > 1 && waits_s_.size() == flow.partitions.size();
  const double step_s = continues ? history.now().at_s - (&history.now() - 1)->at_s : 0;
  // Decay alone would keep the share of an old burst, because no newer messages outweigh it.
  const double kept = !missed_ && has_been_quiet(history, flow) ? 0 : std::exp(-step_s / kLateShareSeconds);
  due_ *= kept;
  late_ *= kept;
  waits_s_.resize(flow.partitions.size());
  const double age_s = due_age_s(flow.scales);
  for (size_t i = 0; i < flow.partitions.size(); ++i) {
    // The messages before this offset were due after that part of the step.
    const auto due_until = [&](double part) { return history.produced_at(i, age_s + (1 - part) * step_s); };
    const double first = due_until(0), end = due_until(1);
    const double wait_s = counted_wait_s(flow.partitions[i]);
    const auto [from, to] = span_above(waits_s_[i], wait_s, age_s);
    // The wait is too coarse for a few messages, but those that still wait are certainly late.
    const double first_waiting = history.now().partitions[i].produced - flow.partitions[i].backlog;
    due_ += end - first;
    late_ += std::max(from < to ? due_until(to) - due_until(from) : 0, end - std::max(first, first_waiting));
    waits_s_[i] = static_cast<float>(wait_s);
  }
}

void MissTracker::explain(const FlowSample& sample, const Flow& flow, const Sizing& sizing, int32_t requested,
                          DelayStatus& status) const {
  const auto set = [&](MissCause cause, std::string text) {
    status.cause = cause;
    status.cause_text = std::move(text);
  };
  const PartitionFlow& worst = *std::ranges::max_element(flow.partitions, {}, counted_wait_s);
  const std::optional<WorkloadSize>& workload = sample.workload;
  const int32_t joined = flow.size.joined;
  // A consumer with large batches commits its partitions in turn, so only the group's last commit shows a stop.
  const bool advances = std::ranges::any_of(flow.partitions, [&](const PartitionFlow& one) {
    return one.stalled ? one.idle_s < std::min(worst.idle_s, flow.scales.target) / 2 : one.consume_rate > 0;
  });
  const bool few_behind = 2 * static_cast<size_t>(flow.partitions_behind) < flow.partitions.size();
  const bool has_all_slots =
      !flow.shared && flow.size.workers >= flow.slots + (sample.mixes_tasks ? sample.extra_tasks : 0);
  const bool is_incomplete = flow.size.replicas && sample.at_ms - complete_ms_ >= kStartUpMaxMs;

  if (worst.hold == Hold::unreadable) {
    return set(MissCause::blocked_partition,
               fmt::format("an open transaction has held {} for {:.0f} s; more replicas would not help",
                           held_names(sample, flow, Hold::unreadable), worst.idle_s));
  }
  if (!sample.stall_cause.empty()) return set(MissCause::blocked_partition, sample.stall_cause);
  if (!sample.warming_up.empty()) return set(MissCause::warming_up, sample.warming_up);
  if (worst.hold == Hold::retries) {
    return set(MissCause::retry_queue,
               fmt::format("the consumer of {} also holds the group's retry queue, and retries take most of its time; "
                           "more replicas would not help",
                           name_of(sample, flow, worst)));
  }
  if (worst.hold == Hold::blocked) {
    return set(MissCause::blocked_partition,
               fmt::format("{} has lag but no commit for {:.0f} s; more replicas would not help",
                           held_names(sample, flow, Hold::blocked), worst.idle_s));
  }
  if (workload && is_incomplete)
    return set(MissCause::pods_not_starting,
               fmt::format("only {} of {} joined the group", joined, plural(workload->desired, "replica")));
  if (!advances && worst.stalled)
    return set(MissCause::not_consuming, fmt::format("nothing has been committed for {:.0f} s", worst.idle_s));
  if (flow.ordered_consumers && flow.size.workers >= *flow.ordered_consumers) {
    return set(MissCause::ordered_queues,
               fmt::format("the listener handles each of its {} in order, and each has a thread; add queues, or speed "
                           "up the handler",
                           plural(std::ssize(flow.partitions), "queue")));
  }
  if (sizing.limited_by == MissCause::bottleneck)
    return set(MissCause::bottleneck,
               flow.has_idle_threads ? kDeliveryLimit : "a bottleneck outside the consumers limits the throughput");
  if (few_behind && flow.partitions_behind > 0 && worst.consume_rate <= worst.arrival_rate) {
    return set(MissCause::slow_partition,
               fmt::format("{} is slow: it receives {:.3g}/s and consumes {:.3g}/s", name_of(sample, flow, worst),
                           worst.arrival_rate, worst.consume_rate));
  }
  if (workload && workload->max && joined >= *workload->max && requested >= joined)
    return set(MissCause::at_maximum, fmt::format("the workload is at its maximum of {}", plural(joined, "replica")));
  if (has_all_slots && requested >= joined)
    return set(MissCause::at_maximum,
               fmt::format("each of the {} has its own consumer", plural(flow.slots, "partition")));
  if (is_incomplete) {
    return set(MissCause::at_maximum,
               fmt::format("the group needs {} but has {}: it is at its maximum, or pods do not start",
                           plural(requested, "replica"), joined));
  }
  set(MissCause::catching_up, requested > joined
                                  ? fmt::format("scaling out from {} to {}", joined, plural(requested, "replica"))
                                  : std::string("the group is consuming a backlog"));
}

DelayStatus MissTracker::update(const FlowSample& sample, const OffsetHistory& history, const Flow& flow,
                                const Sizing& sizing, int32_t requested) {
  if (history.points().size() == 1) confirmed_ms_ = complete_ms_ = sample.at_ms;
  const int32_t joined = flow.size.joined;
  if (joined > joined_ || joined >= (sample.workload ? sample.workload->desired : requested))
    complete_ms_ = sample.at_ms;
  joined_ = joined;
  count_late(history, flow);

  DelayStatus status{.target_s = flow.scales.target, .wait_s = longest_wait_s(sample, history, flow)};
  status.member_warning = flow.size.warning;
  // A lower bound of the wait can show a miss, but cannot rule one out.
  if (!flow.waits_known && status.wait_s <= flow.scales.target) status.wait_s.reset();
  if (flow.rates_known && (flow.waits_known || status.wait_s)) {
    // Without recent messages, only those that still wait can be late.
    status.late_share =
        due_ > 0.5 ? std::clamp(late_ / due_, 0.0, 1.0) : (status.wait_s > due_age_s(flow.scales) ? 1 : 0);
  }
  const bool is_late = status.wait_s > flow.scales.target && status.late_share.value_or(1) > kLateShareMax;
  if ((!status.wait_s && flow.waits_known) || is_late == missed_) confirmed_ms_ = sample.at_ms;
  if (sample.at_ms - confirmed_ms_ >= (missed_ ? kMissEndsAfterMs : kMissStartsAfterMs)) {
    missed_ = !missed_;
    confirmed_ms_ = sample.at_ms;
  }
  status.missed = missed_;
  if (missed_) explain(sample, flow, sizing, requested, status);
  // A trial is no figure to publish.
  if (const auto& rate = flow.capacity.rate)
    status.capacity = std::min(*rate, flow.reported_capacity.value_or(flow.capacity.best.at_least)) / flow.mean_weight;
  status.startup_s = flow.startup_s;
  status.pause_s = sample.pause_s;
  status.requested = requested;
  status.request_text = request_text(flow, requested, sizing);
  status.summary = summary_of(status, flow, requested, sizing);
  return status;
}

}  // namespace gantry::scaling

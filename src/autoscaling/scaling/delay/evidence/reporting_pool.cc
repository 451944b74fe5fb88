#include "scaling/delay/evidence/reporting_pool.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace gantry::scaling {
namespace {

// A reading uses the reports that the previous one requested, and another scaler replica may get the polls in between.
constexpr double kQueuesKeptSeconds = 120;
constexpr double kWarmSeconds = 180;  // after its first report, a member has its usual speed
constexpr double kFullShare = 0.9;    // of the threads
constexpr double kIdleShare = 0.5;
constexpr double kSlowFactor = 1.5;        // times the usual handling time
constexpr double kCalmKept = 0.98;         // at each reading, so that the start of a slowdown does not become usual
constexpr double kFetchedSpanMax = 2'000;  // Both clients stop fetching this far beyond their oldest message.

double age_of(const MemberReport& report, const FlowSample& sample) {
  return static_cast<double>(sample.at_ms - report.at_ms) / 1'000;
}

bool has_recent_times(const MemberReport& report, const FlowSample& sample) {
  return age_of(report, sample) <= TimeScales::kMinute * (1 + OffsetHistory::kJitter);
}

// What one member was doing at its report.
struct MemberWork {
  explicit MemberWork(const MemberReport& report) : is_ordered(report.is_ordered) {
    for (const MemberReport::Topic& topic : report.topics) {
      rate += topic.rate;
      busy += topic.rate * topic.handling_s;
    }
    for (const MemberReport::Queue& queue : report.queues) {
      unfinished += queue.unfinished;
      runnable += runnable_of(queue);
    }
    // Go's client does not state its threads, and a batch listener's can each hold several messages.
    const double at_once = report.threads == 0 ? busy + 2 * std::sqrt(busy) + 1 : report.threads;
    running = std::min(runnable, report.batch_max > 1 ? std::max(at_once, busy) : at_once);
  }

  double runnable_of(const MemberReport::Queue& queue) const {
    return is_ordered ? std::min(1.0, queue.unfinished) : queue.unfinished;
  }

  bool is_ordered;
  double rate = 0;
  double busy = 0;  // messages in progress, on average
  double unfinished = 0;
  double runnable = 0;
  double running = 0;
};

bool has_consecutive_slots(const MemberReport& report, const Flow& flow) {
  std::vector<int32_t> slots;
  for (const MemberReport::Queue& queue : report.queues) {
    if (queue.partition >= 0) slots.push_back(flow.partitions[queue.partition].slot);
  }
  std::ranges::sort(slots);
  return std::ranges::adjacent_find(slots, [](int32_t one, int32_t next) { return next > one + 1; }) == slots.end();
}

}  // namespace

// The members that were there first count as warm, because a new scaler cannot know their age.
double ReportingPool::warm_handling_s(const FlowSample& sample) {
  std::erase_if(members_, [&](const auto& one) { return now_s_ - one.second.last_s > TimeScales::kReportKeptSeconds; });
  double first_s = now_s_;
  for (const MemberReport& report : sample.reports) {
    Seen& seen = members_.try_emplace(report.member, Seen{now_s_}).first->second;
    seen.last_s = now_s_;
    first_s = std::min(first_s, seen.first_s);
  }
  double rate = 0, busy_threads = 0;
  for (const MemberReport& report : sample.reports) {
    const bool is_warm = members_.at(report.member).first_s <= std::max(first_s, now_s_ - kWarmSeconds);
    if (!is_warm || !has_recent_times(report, sample)) continue;
    for (const MemberReport::Topic& topic : report.topics) {
      if (topic.topic != unit_topic_ || topic.handling_s <= 0) continue;
      rate += topic.rate;
      busy_threads += topic.rate * topic.handling_s;
    }
  }
  return rate > 0 ? busy_threads / rate : 0;
}

void ReportingPool::weigh(const FlowSample& sample, Flow& flow) {
  struct Handled {
    double rate = 0;
    double busy_threads = 0;
  };
  const double step_s = static_cast<double>(sample.at_ms) / 1'000 - now_s_;
  now_s_ += step_s;
  std::map<int32_t, Handled> topics;
  const auto queues = static_cast<double>(sample.partitions.size());
  double members = 0, threads = 0, busiest_share = 0;
  for (const MemberReport& report : sample.reports) {
    if (!has_recent_times(report, sample) || report.threads == 0) continue;
    ++members;
    pool_ = {
        .threads = report.threads, .is_ordered = report.is_ordered && !sample.shared, .batch_max = report.batch_max};
    // An orderly consumer runs one thread for each queue, even if it gets all queues.
    const double usable = std::min<double>(report.threads, pool_.is_ordered ? queues : report.threads);
    threads += usable;
    busiest_share = std::max(busiest_share, MemberWork(report).busy / usable);
    for (const MemberReport::Topic& topic : report.topics) {
      if (topic.topic < 0) threads -= std::min(topic.rate * topic.handling_s, usable / 2);
      if (topic.topic < 0 || topic.handling_s <= 0) continue;
      // An idle member repeats an earlier mean.
      const double rate = std::max(topic.rate, 1e-6);
      topics[topic.topic].rate += rate;
      topics[topic.topic].busy_threads += rate * topic.handling_s;
    }
  }
  if (threads > 0) {
    threads_ = threads / members;
    reported_s_ = now_s_;
  }
  if (!unit_topic_ && !topics.empty())
    unit_topic_ = std::ranges::max_element(topics, {}, [](const auto& one) { return one.second.busy_threads; })->first;
  flow.unit_topic = unit_topic_;
  if (const auto unit = topics.find(unit_topic_.value_or(-1)); unit != topics.end()) {
    const double unit_s = unit->second.busy_threads / unit->second.rate;
    unit_s_.add(unit_s, unit->second.rate * TimeScales::kMinute, step_s);
    // With more members, a batch listener's calls get smaller, and an orderly one runs no more of them at once.
    if (pool_.batch_max == 1 && !pool_.is_ordered) {
      flow.handling_s = warm_handling_s(sample);
      flow.has_idle_threads = busiest_share < kIdleShare;
    }
    // The ratios are smoothed, and not the times, so that a slowdown of all topics changes no weight.
    for (const auto& [topic, handled] : topics) {
      weights_[topic].add(handled.busy_threads / handled.rate / unit_s,
                          std::min(handled.rate, unit->second.rate) * TimeScales::kMinute, step_s);
    }
  }
  for (size_t i = 0; i < flow.partitions.size(); ++i) {
    const auto found = weights_.find(sample.partitions[i].topic);
    if (found != weights_.end()) flow.partitions[i].weight = found->second.value();
  }
}

std::vector<bool> ReportingPool::bound_backlogs(const FlowSample& sample, const OffsetHistory& history, Flow& flow) {
  std::vector<bool> reported(flow.partitions.size());
  double members = 0, not_waiting = 0;
  for (const MemberReport& report : sample.reports) {
    const double age_s = age_of(report, sample);
    if (age_s > kQueuesKeptSeconds) continue;
    const MemberWork work(report);
    ++members;
    not_waiting += work.running - (sample.omits_held ? work.unfinished : 0);
    if (flow.shared) continue;
    flow.assigns_ranges = flow.assigns_ranges && has_consecutive_slots(report, flow);
    // A member with a long queue may have fallen further behind since its report.
    const bool kept_pace = work.unfinished - work.running <= work.rate * flow.scales.commit_gap();
    for (const MemberReport::Queue& queue : report.queues) {
      if (queue.partition < 0) continue;
      reported[queue.partition] = true;
      PartitionFlow& partition = flow.partitions[queue.partition];
      // The queues of a member whose threads are all at work only wait for their turn.
      if (report.threads > 0 && work.busy >= kFullShare * report.threads) partition.stalled = false;
      // A report ends at the newest unfinished message. With a thread to spare, the later ones had been handled.
      double unfetched = queue.unfetched;
      if (queue.unfinished > 0 && work.running == work.unfinished && unfetched < kFetchedSpanMax)
        unfetched = std::min(unfetched,
                             sample.partitions[queue.partition].produced - history.produced_at(queue.partition, age_s));
      const double running = work.running > 0 ? work.runnable_of(queue) * work.running / work.runnable : 0;
      const double paced = kept_pace ? age_s * flow.pace_of(partition)
                                     : std::min(age_s, flow.scales.rate_window()) * partition.consume_rate;
      partition.backlog = std::min(partition.backlog, unfetched + queue.unfinished - running - paced);
    }
  }
  if (!flow.shared || members == 0) return reported;
  flow.waits_known = true;
  double& backlog = flow.partitions.front().backlog;
  const double waiting =
      sample.partitions.front().lag - not_waiting / members * std::max<double>(members, flow.size.workers);
  backlog = sample.omits_held ? waiting : std::min(backlog, waiting);
  return reported;
}

void ReportingPool::bound_capacity(const FlowSample& sample, Flow& flow) {
  if (!unit_topic_ || now_s_ - reported_s_ > TimeScales::kReportKeptSeconds) return;
  // A pod can hold more members than the trigger declares.
  const int32_t members = std::max(consumers_per_replica_, sample.members.value_or(0) / std::max(1, flow.size.joined));
  const double handling_s = unit_s_.value();
  // A call gets anything from one message to a full batch, and the report does not say which.
  (pool_.batch_max > 1 ? flow.unbatched_capacity : flow.reported_capacity) = members * threads_ / handling_s;
  if (!flow.is_mostly_behind())
    calm_handling_s_ =
        std::lerp(handling_s, calm_handling_s_, calm_handling_s_ > 0 && handling_s > calm_handling_s_ ? kCalmKept : 0);
  // Handlers that slow down under a backlog may wait for the pod's processor, and then more pods do help.
  if (pool_.is_ordered && handling_s < kSlowFactor * calm_handling_s_) {
    const int32_t queues_per_slot = most_partitions(static_cast<int32_t>(flow.partitions.size()), flow.slots);
    flow.ordered_consumers = most_partitions(flow.slots, std::max(1, pool_.threads / queues_per_slot));
  }
}

}  // namespace gantry::scaling

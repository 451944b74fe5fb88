#include "scaling/delay/reported_work.h"

#include <algorithm>

namespace gantry::scaling {
namespace {

constexpr double kReportKeptSeconds = 300;  // bridges a restart of all members

struct Handled {
  double rate = 0;
  double busy_threads = 0;
};

bool is_recent(const MemberReport& report, const FlowSample& sample) {
  return static_cast<double>(sample.at_ms - report.at_ms) <= 1'000 * TimeScales::kMinute * (1 + OffsetHistory::kJitter);
}

}  // namespace

void ReportedWork::weigh(const FlowSample& sample, Flow& flow) {
  step_s_ = static_cast<double>(sample.at_ms) / 1'000 - now_s_;
  now_s_ += step_s_;
  std::map<int32_t, Handled> topics;
  const auto queues = static_cast<double>(sample.partitions.size());
  double members = 0, threads = 0;
  for (const MemberReport& report : sample.reports) {
    if (!is_recent(report, sample) || report.threads == 0) continue;
    ++members;
    // An orderly consumer runs one thread for each queue, even if it gets all queues.
    const double usable =
        std::min<double>(report.threads, report.is_ordered && !sample.shared ? queues : report.threads);
    threads += usable;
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
  for (const auto& [topic, handled] : topics)
    handling_s_[topic].add(handled.busy_threads / handled.rate, handled.rate * TimeScales::kMinute, step_s_);
  if (!unit_topic_ && !topics.empty())
    unit_topic_ = std::ranges::max_element(topics, {}, [](const auto& one) { return one.second.busy_threads; })->first;
  for (size_t i = 0; i < flow.partitions.size() && handling_s_.size() > 1; ++i) {
    const auto found = handling_s_.find(sample.partitions[i].topic);
    if (found != handling_s_.end())
      flow.partitions[i].weight = found->second.value() / handling_s_[*unit_topic_].value();
  }
}

void ReportedWork::measure_busy_share(double busy_share, const OffsetHistory& history, const Flow& flow) {
  const OffsetHistory::Point& now = history.now();
  const OffsetHistory::Point* from = history.before(now, std::max(TimeScales::kMinute, 2 * flow.scales.commit));
  if (from == nullptr || from->at_s * 1'000 < static_cast<double>(flow.size.changed_ms)) return;
  double rate = 0;
  for (size_t i = 0; i < now.partitions.size(); ++i) rate += OffsetHistory::consume_rate(*from, now, i);
  if (rate <= 0 || busy_share <= 0 || flow.size.joined == 0) return;
  replica_time_s_.add(busy_share * flow.size.joined / rate, rate * TimeScales::kMinute, step_s_);
  reported_s_ = now_s_;
}

std::optional<double> ReportedWork::capacity(const FlowSample& sample, const OffsetHistory& history, const Flow& flow,
                                             int32_t consumers_per_replica) {
  if (sample.busy_share && !sample.counts_gaps) measure_busy_share(*sample.busy_share, history, flow);
  if (now_s_ - reported_s_ > kReportKeptSeconds) return std::nullopt;
  if (unit_topic_) {
    // A pod can hold more members than the trigger declares.
    const int32_t members = std::max(consumers_per_replica, sample.members.value_or(0) / std::max(1, flow.size.joined));
    return members * threads_ / handling_s_[*unit_topic_].value();
  }
  return replica_time_s_.value() > 0 ? std::optional(1 / replica_time_s_.value()) : std::nullopt;
}

}  // namespace gantry::scaling

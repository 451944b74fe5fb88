#include "init/group_watch.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "backlog/consumer_reports.h"
#include "scaling/delay/flow_estimator.h"
#include "triggers/member_reports.h"

namespace gantry::init {
namespace {

// The largest target with the estimator's shortest rate window, so that a short watch can measure a capacity.
constexpr double kMeasuringTargetSeconds = 12.5;

constexpr double kReportedShareMin = 0.8;

// The default auto.commit.interval.ms: a consumer that reads from the start has committed by then.
constexpr std::int64_t kFirstCommitWithinMs = 5'000;

double produced_in(const scaling::FlowSample& sample) {
  double produced = 0;
  for (const scaling::PartitionOffsets& partition : sample.partitions) produced += partition.produced;
  return produced;
}

// With pullInterval, each queue gives at most one pull in each interval, however many consumers there are.
std::optional<double> pulled_max(const Readings& readings) {
  const auto& reports = readings.front()->reports;
  if (!reports || reports->members.empty()) return std::nullopt;
  const lag::ConsumerReport& report = *reports->members.front();
  if (report.pull_interval_ms == 0 || report.pull_batch == 0) return std::nullopt;
  double queues = 0;
  for (const auto& reading : readings) queues += static_cast<double>(reading->queues.size());
  return queues * report.pull_batch * 1'000 / report.pull_interval_ms;
}

Measurements with_capacity(Measurements measured, const std::vector<scaling::FlowSample>& samples,
                           int consumers_per_replica, std::int64_t commit_interval_s) {
  scaling::FlowEstimator estimator({.target_s = kMeasuringTargetSeconds,
                                    .replica_capacity = std::nullopt,
                                    .rebalance_cost_s = std::nullopt,
                                    .consumers_per_replica = consumers_per_replica,
                                    .commit_interval_s = static_cast<double>(commit_interval_s)});
  scaling::Flow flow;
  std::vector<double> capacities;
  for (const scaling::FlowSample& sample : samples) {
    flow = estimator.update(sample);
    if (flow.saturated_capacity) capacities.push_back(*flow.saturated_capacity / flow.mean_weight);
  }
  measured.capacity_at_least = flow.capacity.best.at_least / flow.mean_weight;
  // One measurement spans only a few commits, so it can be a quarter off, and replicaCapacity limits the scaler for good.
  std::ranges::sort(capacities);
  if (!capacities.empty()) measured.capacity = capacities[capacities.size() / 2];
  if (flow.reported_capacity) measured.reported_capacity = *flow.reported_capacity / flow.mean_weight;
  if (flow.unbatched_capacity) measured.unbatched_capacity = *flow.unbatched_capacity / flow.mean_weight;
  // Saturated consumers report about the throughput that they reach. Otherwise slow messages held the offsets back.
  if (measured.capacity < kReportedShareMin * measured.reported_capacity.value_or(0)) measured.capacity.reset();
  return measured;
}

std::string why_incomplete(const Readings& readings) {
  for (const auto& reading : readings) {
    if (!reading) return reading.error().message;
    if (!reading->lag && !reading->unknown.empty()) return reading->unknown.front();
  }
  return "an offset is unknown";
}

}  // namespace

Result<void> GroupWatch::add(const Readings& readings, std::chrono::milliseconds at) {
  for (const auto& reading : readings) {
    facts_.broadcasts |= reading && reading->broadcasting;
    if (auto shared = facts_.check_shares_queues(); !shared) return shared;
  }
  // A short watch cannot tell how many repartition records an input becomes, so it measures only the input topics.
  Readings inputs = readings;
  std::erase_if(inputs, [](const auto& reading) { return reading && reading->internal && reading->lag; });
  auto sample = sampler_.sample(inputs.empty() ? readings : inputs, false, at.count());
  if (!sample) {
    if (!has_failed_) facts_.warnings.push_back("a reading failed during the watch: " + why_incomplete(readings));
    has_failed_ = true;
    return {};
  }
  sample->reports = triggers::member_reports(readings, *sample);
  // The samples have the watch's own clock, and the reports were awaited.
  for (scaling::MemberReport& report : sample->reports) report.at_ms = sample->at_ms;
  sample->partition_name = nullptr;  // It refers to the readings.
  const auto is_unlisted = [](const lag::Reason& reason) { return reason.cause == lag::Cause::members_unlisted; };
  if (facts_.consumers && std::ranges::any_of(readings.front()->unknown, is_unlisted)) {
    facts_.consumers.reset();
    facts_.warnings.emplace_back(
        "the brokers list no consumer, but the group's offsets advance, as they do behind Apache's proxy; the scaler "
        "counts the workload's replicas instead, or the consumers if you give it the proxy's address");
    for (scaling::FlowSample& earlier : samples_)
      earlier.members = replicas_ ? std::optional(*replicas_ * consumers_per_replica_) : std::nullopt;
  }
  if (!facts_.consumers && replicas_) sample->members = *replicas_ * consumers_per_replica_;
  for (const auto& reading : readings) track_topic(*reading, at);
  if (!samples_.empty() && at.count() - samples_.back().at_ms < sample_interval_.count()) return {};
  for (const auto& part : split_.split(readings, consumers_per_replica_, replicas_)) {
    Listener& listener = listeners_[part.name];
    listener.consumers_per_replica = part.consumers_per_replica;
    if (auto own = listener.sampler.sample(part.readings, false, at.count()))
      listener.samples.emplace_back(std::move(*own)).partition_name = nullptr;
  }
  last_ = queue_ends(readings);
  if (samples_.empty()) first_ = last_;
  pulled_max_ = pulled_max(readings);
  samples_.push_back(std::move(*sample));
  return {};
}

void GroupWatch::track_topic(const lag::LagReading& reading, std::chrono::milliseconds at) {
  for (const lag::QueueReading& queue : reading.queues) {
    if (queue.consumer_offset)
      commits_.observe(fmt::format("{} {} {}", reading.topic, queue.broker, queue.queue_id), *queue.consumer_offset,
                       at);
    if (!facts_.is_kafka) facts_.brokers.insert(queue.broker);
  }
  facts_.topics[reading.topic].pop |= reading.pop;
}

std::vector<GroupWatch::QueueEnd> GroupWatch::queue_ends(const Readings& readings) const {
  std::vector<QueueEnd> ends;
  if (facts_.passed_over.empty()) return ends;
  for (const auto& reading : readings) {
    for (const lag::QueueReading& queue : reading->queues) {
      ends.push_back({queue.broker_offset.value_or(0), queue.lag.value_or(0),
                      queue.never_committed && facts_.passed_over.contains({reading->topic, queue.queue_id})});
    }
  }
  return ends;
}

bool GroupWatch::skips_old_records() const {
  if (samples_.back().at_ms - samples_.front().at_ms < kFirstCommitWithinMs || first_.size() != last_.size())
    return false;
  bool kept_up = true;
  bool passed_over = false;
  for (const auto& [before, after] : std::views::zip(first_, last_)) {
    const std::int64_t added = after.offset - before.offset;
    if (after.is_passed_over && added == 0) {
      passed_over = true;
    } else {
      kept_up &= after.lag <= added;
    }
  }
  return passed_over && kept_up;
}

Measurements GroupWatch::measurements() const {
  Measurements measured;
  if (const auto interval = commits_.interval())
    measured.commit_interval_s = std::max<std::int64_t>(1, interval->count());
  measured.may_commit_sooner = measured.commit_interval_s > 1 && commits_.is_upper_bound();
  if (samples_.size() < 2) return measured;
  const scaling::FlowSample &first = samples_.front(), &last = samples_.back();
  const double arrived = produced_in(last) - produced_in(first);
  if (first.partitions.size() == last.partitions.size() && arrived >= 0 && last.at_ms > first.at_ms)
    measured.arrival_rate = arrived * 1'000 / static_cast<double>(last.at_ms - first.at_ms);
  measured.skips_old_records = skips_old_records();

  const auto commit_interval_s = measured.commit_interval_s.value_or(default_commit_interval_s(facts_));
  measured.pulled_max = pulled_max_;
  if (listeners_.empty()) return with_capacity(measured, samples_, consumers_per_replica_, commit_interval_s);
  // Another listener's cheap records would make a replica look faster than it is.
  measured.has_listeners = true;
  std::vector<Measurements> each;
  each.reserve(listeners_.size());
  for (const auto& [name, listener] : listeners_)
    each.push_back(with_capacity(measured, listener.samples, listener.consumers_per_replica, commit_interval_s));
  return std::ranges::min(each, {},
                          [](const Measurements& one) { return one.capacity.value_or(one.capacity_at_least); });
}

}  // namespace gantry::init

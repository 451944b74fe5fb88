#include "simulator/simulation.h"

#include <algorithm>
#include <cmath>
#include <random>

#include "scaling/autoscaler.h"
#include "scaling/delay/delay_target.h"
#include "simulator/miss_causes.h"
#include "simulator/replica_model.h"
#include "simulator/topic_model.h"

namespace gantry::simulator {
namespace {

constexpr std::int64_t kStepMs = 5'000;     // the longest step between events
constexpr std::int64_t kPushDelayMs = 250;  // from the first message to the activation by an external-push trigger
constexpr double kHourMs = 3'600'000;

struct PartitionCounts {
  std::int32_t all = 0;  // 0: no limit
  std::int32_t with_lag = 0;
};

double counted_lag(const LagTrigger& trigger, double lag, PartitionCounts partitions) {
  if (partitions.all == 0 || lag == 0) return lag;
  if (trigger.even_distribution) {
    std::int32_t replicas = 1;
    while (replicas < partitions.all && (partitions.all % replicas != 0 || lag > replicas * trigger.lag_threshold))
      ++replicas;
    return replicas * trigger.lag_threshold;
  }
  const std::int32_t useful = trigger.capped_at_partitions_with_lag ? partitions.with_lag : partitions.all;
  return trigger.capped ? std::min(lag, useful * trigger.lag_threshold) : lag;
}

scaling::Observation observe(const Policy& policy, const Sample& sample, PartitionCounts partitions,
                             std::optional<double> lag_at_commit = std::nullopt) {
  scaling::Observation observation{.current_replicas = sample.replicas};
  for (std::size_t i = 0; i < policy.triggers.size(); ++i) {
    const scaling::TriggerSpec& spec = policy.spec.triggers[i];
    scaling::TriggerReading& reading = observation.triggers.emplace_back();
    if (!sample.lag) continue;
    reading.active = *sample.lag > spec.activation_threshold;
    const LagTrigger& trigger = policy.triggers[i];
    const double lag =
        trigger.lag_at_commit && lag_at_commit ? std::min(*sample.lag, std::max(1.0, *lag_at_commit)) : *sample.lag;
    if (trigger.reports_lag)
      reading.metrics.push_back({spec.metrics.front().name, counted_lag(trigger, lag, partitions)});
    if (reading.metrics.size() < spec.metrics.size() && sample.oldest_age_ms)
      reading.metrics.push_back({spec.metrics.back().name, *sample.oldest_age_ms / 1'000});
  }
  return observation;
}

// The autoscaler of one run, and the totals of its decisions.
class ControlLoop {
 public:
  ControlLoop(const Policy& policy, std::int64_t end_ms, std::int64_t samples_max)
      : spec_(policy.spec),
        state_(scaling::initial_state(spec_, 0)),
        end_ms_(end_ms),
        sample_period_ms_(((end_ms / spec_.hpa_sync_period_ms - 1) / samples_max + 1) * spec_.hpa_sync_period_ms) {
    sample_period_ms_ = std::max(sample_period_ms_, spec_.hpa_sync_period_ms);
    outcome.name = policy.name;
  }

  std::int64_t next_due_ms() const { return std::min(scaling::next_due_ms(state_), next_sample_ms_); }
  void poll_at(std::int64_t now_ms) { state_.next_poll_ms = now_ms; }

  std::int32_t decide(const scaling::Observation& observation, Sample sample) {
    scaling::Decision decision = scaling::step(spec_, state_, observation, sample.at_ms);
    state_ = std::move(decision.state);
    if (decision.desired_replicas != sample.replicas) ++outcome.scale_events;
    sample.replicas = decision.desired_replicas;
    outcome.peak_replicas = std::max(outcome.peak_replicas, sample.replicas);
    if (sample.at_ms >= next_sample_ms_) {
      outcome.samples.push_back(sample);
      next_sample_ms_ = std::min(end_ms_, next_sample_ms_ + sample_period_ms_);
    }
    return sample.replicas;
  }

  void count_replica_time(std::int32_t replicas, std::int64_t duration_ms) {
    outcome.replica_hours += replicas * static_cast<double>(duration_ms) / kHourMs;
  }

  Outcome outcome;

 private:
  const scaling::ScaledObjectSpec& spec_;
  scaling::State state_;
  std::int64_t end_ms_;
  std::int64_t sample_period_ms_;
  std::int64_t next_sample_ms_ = 0;
};

std::int32_t replicas_for_rate(const scaling::ScaledObjectSpec& spec, const Workload& workload, double rate) {
  double replicas = std::ceil(rate / workload.capacity);
  if (workload.partitions > 0 && rate > 0) {
    const double per_replica = std::max(1.0, std::floor(workload.capacity * workload.partitions / rate));
    replicas = std::ceil(workload.partitions / per_replica);
  }
  return static_cast<std::int32_t>(std::clamp<double>(replicas, spec.min_replica_count, spec.max_replica_count));
}

class Simulation {
 public:
  Simulation(const Policy& policy, const timeseries::Series& load, const Workload& workload, const RunOptions& options)
      : policy_(policy),
        workload_(workload),
        options_(options),
        end_ms_(load.points.back().at_ms),
        topic_(load, workload, options.target_ms.value_or(std::numeric_limits<double>::infinity())),
        replicas_(workload,
                  workload.initial_replicas.value_or(replicas_for_rate(policy.spec, workload, topic_.rate()))),
        loop_(policy, end_ms_, options.samples_max),
        causes_(workload, policy.spec.max_replica_count) {
    start_scalers();
    const double from_ms = static_cast<double>(end_ms_) - options.target_ms.value_or(0);
    for (std::size_t i = load.points.size() - 1; i > 0 && static_cast<double>(load.points[i].at_ms) > from_ms; --i) {
      const double start_ms = std::max(from_ms, static_cast<double>(load.points[i - 1].at_ms));
      last_arrivals_ += *load.points[i - 1].value * (static_cast<double>(load.points[i].at_ms) - start_ms) / 1'000;
    }
  }

  Outcome run() {
    Outcome& outcome = loop_.outcome;
    while (outcome.complete) {
      if (push_activates(topic_.lag())) loop_.poll_at(now_ms_);
      if (now_ms_ >= loop_.next_due_ms()) decide();
      if (now_ms_ == end_ms_) break;
      advance();
      outcome.peak_lag = std::max(outcome.peak_lag, topic_.lag());
      outcome.complete = options_.cutoffs.empty() ||
                         std::ranges::any_of(options_.cutoffs, [&](const Cutoff& one) { return is_within(one); });
    }
    outcome.worst_age_ms = topic_.worst_delay_ms();
    outcome.p99_delay_ms = topic_.finish_p99_delay_ms();
    outcome.floor_replica_hours = work_hours(topic_.produced() - topic_.lag());
    outcome.target_ms = options_.target_ms;
    if (options_.target_ms) outcome.late_share = late_share();
    causes_.add({}, topic_.lag(), topic_.late_messages());
    if (outcome.late_share > 0) outcome.miss_cause = causes_.main_cause();
    return std::move(outcome);
  }

 private:
  double work_hours(double messages) const { return messages / workload_.capacity * 1'000 / kHourMs; }

  // Delays are sampled within a step, which can miss the few messages at a peak.
  double late_share() const {
    if (!options_.target_ms || topic_.worst_delay_ms() <= *options_.target_ms) return 0;
    return std::clamp(topic_.late_messages() / topic_.all_messages(), 1e-9, 1.0);
  }

  // The messages that are still to come cost at least their work. Those that may be left at the end do not.
  bool is_within(const Cutoff& cutoff) const {
    const double left_at_end = cutoff.late_share * topic_.all_messages() + last_arrivals_;
    const double to_come = std::max(0.0, topic_.all_messages() - topic_.produced() - left_at_end);
    return late_share() <= cutoff.late_share &&
           loop_.outcome.replica_hours + work_hours(to_come) <= cutoff.replica_hours;
  }

  void start_scalers() {
    targets_.clear();
    for (std::int32_t i = 0; i < workload_.scaler_replicas; ++i) {
      for (LagTrigger trigger : policy_.triggers) {
        trigger.delay.consumers_per_replica = 1;  // A modelled replica is one consumer.
        targets_.emplace_back(trigger.delay);
      }
    }
    scalers_started_ms_ = now_ms_;
  }

  bool push_activates(double lag) const {
    for (std::size_t i = 0; i < policy_.triggers.size() && replicas_.desired() == 0; ++i) {
      if (policy_.triggers[i].pushes && lag > policy_.spec.triggers[i].activation_threshold) return true;
    }
    return false;
  }

  void advance() {
    const bool push_is_near =
        !push_activates(topic_.lag()) && push_activates(topic_.lag() + topic_.rate() * kStepMs / 1'000);
    const std::int64_t to_ms = std::min({now_ms_ + (push_is_near ? kPushDelayMs : kStepMs), loop_.next_due_ms(),
                                         topic_.next_change_ms(), replicas_.next_change_ms(now_ms_)});
    const MissCauses::Step step{topic_.rate(), replicas_.desired(), replicas_.ready(), replicas_.consumers(now_ms_),
                                workload_.incident.is_active(now_ms_)};
    topic_.advance(to_ms, step.consumers);
    causes_.add(step, topic_.lag(), topic_.late_messages());
    loop_.count_replica_time(replicas_.desired(), to_ms - now_ms_);
    replicas_.advance(to_ms);
    now_ms_ = to_ms;
  }

  void decide() {
    if (workload_.scaler_restart_ms > 0 && now_ms_ - scalers_started_ms_ >= workload_.scaler_restart_ms)
      start_scalers();
    const std::size_t scaler = random_() % workload_.scaler_replicas;
    const auto offsets = topic_.offsets();
    double lag = 0;
    PartitionCounts partitions{workload_.partitions};
    for (const scaling::PartitionOffsets& partition : offsets) {
      lag += partition.lag;
      partitions.with_lag += partition.lag > 0 ? 1 : 0;
    }
    const Sample sample{now_ms_, topic_.rate(), std::round(lag), topic_.oldest_age_ms(), replicas_.desired()};
    // A Kafka trigger reports the full lag of a group that is empty, or that commits between any two readings.
    const bool between_commits =
        replicas_.ready() > 0 && workload_.commit_interval_ms > policy_.spec.hpa_sync_period_ms;
    scaling::Observation observation =
        observe(policy_, sample, partitions,
                between_commits ? std::optional(std::round(topic_.lag_at_commit())) : std::nullopt);
    observation.ready_replicas = replicas_.ready();
    for (std::size_t i = 0; i < policy_.triggers.size(); ++i) {
      const LagTrigger& trigger = policy_.triggers[i];
      const double activation_threshold = policy_.spec.triggers[i].activation_threshold;
      // Real consumers that keep up still show a second's worth of uncommitted messages, which keeps KEDA active.
      if (topic_.rate() > activation_threshold && replicas_.ready() > 0) observation.triggers[i].active = true;
      if (!trigger.delay.enabled() || !trigger.reports_lag) continue;
      const scaling::WorkloadSize size{replicas_.desired(), replicas_.ready(), policy_.spec.max_replica_count};
      targets_[scaler * policy_.triggers.size() + i].apply(
          {now_ms_, offsets, replicas_.members(), workload_.partitions == 0, size}, trigger.lag_threshold,
          activation_threshold, observation.triggers[i]);
    }
    replicas_.scale(loop_.decide(observation, sample), now_ms_);
  }

  const Policy& policy_;
  const Workload& workload_;
  const RunOptions& options_;
  std::int64_t end_ms_;
  TopicModel topic_;
  ReplicaModel replicas_;
  ControlLoop loop_;
  MissCauses causes_;
  std::vector<scaling::DelayTarget> targets_;  // for each scaler replica, one for each trigger
  std::minstd_rand random_;                    // with its default seed, so that runs repeat
  std::int64_t scalers_started_ms_ = 0;
  double last_arrivals_ = 0;  // within one target of the end
  std::int64_t now_ms_ = 0;
};

}  // namespace

Outcome simulate(const Policy& policy, const timeseries::Series& load, Workload workload, const RunOptions& options) {
  if (policy.shared_queues) {
    workload.partitions = 0;
    workload.rebalance_pause_ms = 0;
    workload.incident.partition_slowdown = 1;
    workload.incident.partition_blocked = false;
  }
  return Simulation(policy, load, workload, options).run();
}

Outcome replay(const Policy& policy, const timeseries::Series& readings, const Workload& workload,
               const RunOptions& options) {
  const std::int64_t end_ms = readings.points.back().at_ms;
  const std::int32_t partitions = policy.shared_queues ? 0 : workload.partitions;
  std::int32_t replicas =
      workload.initial_replicas.value_or(policy.manifest_replicas.value_or(policy.spec.min_replica_count));
  ControlLoop loop(policy, end_ms, options.samples_max);
  for (const timeseries::Point& point : readings.points)
    loop.outcome.peak_lag = std::max(loop.outcome.peak_lag, point.value.value_or(0));
  for (std::int64_t now_ms = 0;; now_ms = loop.next_due_ms()) {
    const auto next = std::ranges::upper_bound(readings.points, now_ms, {}, &timeseries::Point::at_ms);
    const Sample sample{.at_ms = now_ms, .lag = std::prev(next)->value, .replicas = replicas};
    if (replicas == 0 && std::ranges::any_of(policy.triggers, &LagTrigger::pushes)) loop.poll_at(now_ms);
    replicas = loop.decide(observe(policy, sample, {partitions, partitions}), sample);
    if (now_ms == end_ms) return std::move(loop.outcome);
    loop.count_replica_time(replicas, loop.next_due_ms() - now_ms);
  }
}

}  // namespace gantry::simulator

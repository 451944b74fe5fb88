#include "simulator/simulation.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "scaling/autoscaler.h"
#include "simulator/miss_causes.h"
#include "workload_model/scaled_workload.h"
#include "workload_model/threshold_reading.h"

namespace gantry::simulator {
namespace {

using workload_model::ScaledWorkload;
using workload_model::TopicModel;

constexpr double kHourMs = 3'600'000;

// Sums the decisions of one run, and keeps samples of them.
class Recorder {
 public:
  Recorder(const Policy& policy, std::int64_t end_ms, std::int64_t samples_max) : end_ms_(end_ms) {
    const std::int64_t sync_ms = policy.spec.hpa_sync_period_ms;
    sample_period_ms_ = std::max(sync_ms, ((end_ms / sync_ms - 1) / samples_max + 1) * sync_ms);
    outcome.name = policy.name;
  }

  std::int64_t next_sample_ms() const { return next_sample_ms_; }

  // `sample` has the replicas after the decision.
  void add_decision(std::int32_t replicas_before, const Sample& sample) {
    if (sample.replicas != replicas_before) ++outcome.scale_events;
    outcome.peak_replicas = std::max(outcome.peak_replicas, sample.replicas);
    if (sample.at_ms >= next_sample_ms_) {
      outcome.samples.push_back(sample);
      outcome.peaks.push_back({.at_ms = sample.at_ms});
      next_sample_ms_ = std::min(end_ms_, next_sample_ms_ + sample_period_ms_);
    }
    add_moment({.rate = sample.rate, .oldest_age_ms = sample.oldest_age_ms, .replicas = sample.replicas});
  }

  // Adds values that occurred since the last sample.
  void add_moment(const Sample& moment) {
    Sample& peak = outcome.peaks.back();
    peak.rate = std::max(peak.rate, moment.rate);
    peak.lag = std::max(peak.lag, moment.lag);
    peak.oldest_age_ms = std::max(peak.oldest_age_ms, moment.oldest_age_ms);
    peak.replicas = std::max(peak.replicas, moment.replicas);
    outcome.peak_lag = std::max(outcome.peak_lag, moment.lag.value_or(0));
  }

  void count_replica_time(std::int32_t replicas, std::int64_t duration_ms) {
    outcome.replica_hours += replicas * static_cast<double>(duration_ms) / kHourMs;
  }

  Outcome outcome;

 private:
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

ScaledWorkload model_of(const Policy& policy, const timeseries::Series& load, const Workload& workload,
                        const RunOptions& options) {
  TopicModel topic(workload, options.target_ms.value_or(std::numeric_limits<double>::infinity()));
  for (const timeseries::Point& point : load.points) topic.add_rate(point.at_ms, *point.value);
  const auto replicas = workload.initial_replicas.value_or(replicas_for_rate(policy.spec, workload, topic.rate()));
  std::vector<TopicModel> topics;
  topics.push_back(std::move(topic));
  return {policy, workload, std::move(topics), replicas};
}

class Simulation {
 public:
  Simulation(const Policy& policy, const timeseries::Series& load, const Workload& workload, const RunOptions& options)
      : load_(load),
        workload_(workload),
        options_(options),
        end_ms_(load.points.back().at_ms),
        model_(model_of(policy, load, workload, options)),
        topic_(model_.topic(0)),
        recorder_(policy, end_ms_, options.samples_max),
        causes_(workload, policy.spec.max_replica_count) {
    const double from_ms = static_cast<double>(end_ms_) - options.target_ms.value_or(0);
    for (std::size_t i = load.points.size() - 1; i > 0 && static_cast<double>(load.points[i].at_ms) > from_ms; --i) {
      const double start_ms = std::max(from_ms, static_cast<double>(load.points[i - 1].at_ms));
      last_arrivals_ += *load.points[i - 1].value * (static_cast<double>(load.points[i].at_ms) - start_ms) / 1'000;
    }
  }

  Outcome run() {
    Outcome& outcome = recorder_.outcome;
    while (outcome.complete) {
      if (model_.is_due() || model_.now_ms() >= recorder_.next_sample_ms()) decide();
      if (model_.now_ms() == end_ms_) break;
      advance();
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
    outcome.replicas_came_late = causes_.replicas_came_late();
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
           recorder_.outcome.replica_hours + work_hours(to_come) <= cutoff.replica_hours;
  }

  void advance() {
    const std::int64_t from_ms = model_.now_ms();
    const workload_model::ReplicaModel& replicas = model_.replicas();
    const MissCauses::Step step{topic_.rate(), replicas.desired(), replicas.ready(), replicas.consumers(from_ms),
                                workload_.incident.is_active(from_ms)};
    if (!options_.speeds.empty()) {
      const auto next = std::ranges::upper_bound(load_.points, from_ms, {}, &timeseries::Point::at_ms);
      topic_.set_capacity(workload_.capacity * options_.speeds.at(next - load_.points.begin() - 1));
    }
    const double worst_before_ms = topic_.worst_delay_ms();
    model_.advance(recorder_.next_sample_ms());
    // The worst delay can lie within a step.
    const double age_ms = topic_.worst_delay_ms() > worst_before_ms ? topic_.worst_delay_ms() : topic_.oldest_age_ms();
    recorder_.add_moment({.rate = step.rate, .lag = topic_.lag(), .oldest_age_ms = age_ms});
    causes_.add(step, topic_.lag(), topic_.late_messages());
    recorder_.count_replica_time(step.desired, model_.now_ms() - from_ms);
  }

  void decide() {
    const std::int32_t before = model_.replicas().desired();
    recorder_.add_decision(before, model_.decide());
    recorder_.add_moment({.lag = topic_.lag()});
  }

  const timeseries::Series& load_;
  const Workload& workload_;
  const RunOptions& options_;
  std::int64_t end_ms_;
  ScaledWorkload model_;
  TopicModel& topic_;
  Recorder recorder_;
  MissCauses causes_;
  double last_arrivals_ = 0;  // within one target of the end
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
  Recorder recorder(policy, end_ms, options.samples_max);
  scaling::State state = scaling::initial_state(policy.spec, 0);
  for (std::int64_t now_ms = 0;;) {
    const auto next = std::ranges::upper_bound(readings.points, now_ms, {}, &timeseries::Point::at_ms);
    Sample sample{.at_ms = now_ms, .lag = std::prev(next)->value};
    if (replicas == 0 && std::ranges::any_of(policy.triggers, &LagTrigger::pushes)) state.next_poll_ms = now_ms;
    scaling::Observation observation{.current_replicas = replicas};
    for (std::size_t i = 0; i < policy.triggers.size(); ++i) {
      observation.triggers.push_back(workload_model::threshold_reading(policy.triggers[i], policy.spec.triggers[i],
                                                                       sample, {partitions, partitions}));
    }
    scaling::Decision decision = scaling::step(policy.spec, state, observation, now_ms);
    state = std::move(decision.state);
    sample.replicas = decision.desired_replicas;
    recorder.add_decision(std::exchange(replicas, sample.replicas), sample);
    recorder.add_moment({.lag = sample.lag});
    if (now_ms == end_ms) return std::move(recorder.outcome);
    const std::int64_t next_ms = std::min(scaling::next_due_ms(state), recorder.next_sample_ms());
    for (auto point = next; point != readings.points.end() && point->at_ms < next_ms; ++point)
      recorder.add_moment({.lag = point->value});
    recorder.count_replica_time(replicas, next_ms - now_ms);
    now_ms = next_ms;
  }
}

}  // namespace gantry::simulator

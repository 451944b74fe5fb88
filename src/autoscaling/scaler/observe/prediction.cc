#include "scaler/observe/prediction.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace gantry::scaler {
namespace {

constexpr double kCapacityMin = 0.0001;

double sum_of(const std::vector<double>& lags) { return std::accumulate(lags.begin(), lags.end(), 0.0); }

// `share` of a backlog, on that many partitions.
workload_model::Backlog fit_backlog(workload_model::Backlog backlog, std::size_t partitions, double share) {
  if (share != 1 || backlog.lags.size() != partitions)
    backlog.lags.assign(partitions, sum_of(backlog.lags) * share / static_cast<double>(partitions));
  return backlog;
}

}  // namespace

Prediction::Prediction(ObservedPolicy policy) : policy_(std::move(policy)) {
  for (std::size_t i = 0; i < policy_.triggers.size(); ++i) {
    if (!policy_.triggers[i].measures_lag) continue;
    const scaling::DelayOptions& delay = policy_.policy.triggers[i].delay;
    groups_.push_back({.trigger = i, .capacity = delay.replica_capacity});
    if (delay.target_s)
      comparison_.target_s = std::min(*delay.target_s, comparison_.target_s.value_or(*delay.target_s));
  }
  assumptions_.groups = groups_.size();
}

bool Prediction::is_readable(const Round& round) const {
  for (std::size_t i = 0; i < round.triggers.size(); ++i) {
    const Round::Trigger& trigger = round.triggers[i];
    const bool has_values =
        !trigger.reading.error &&
        std::ranges::all_of(trigger.reading.metrics, [](const auto& metric) { return metric.value.has_value(); });
    if (policy_.triggers[i].measures_lag ? !trigger.offsets : !has_values) return false;
  }
  return true;
}

bool Prediction::continues_with(const Round& round) const {
  return model_ && round.at_ms - started_ms_ - model_->now_ms() <= kGapMaxMs &&
         std::ranges::all_of(groups_, [&](const Group& group) {
           return group.real->continues_with(*round.triggers[group.trigger].offsets);
         });
}

void Prediction::add(const Round& round) {
  comparison_.real = {round.replicas, std::nullopt};
  comparison_.predicted = {};
  for (Group& group : groups_) {
    const scaling::DelayStatus& status = round.triggers[group.trigger].status;
    comparison_.real.wait_s = std::max(comparison_.real.wait_s, status.wait_s);
    if (status.capacity) group.capacity = status.capacity;
  }
  if (!is_readable(round)) return;
  const bool was_bound =
      std::exchange(comparison_.is_bound,
                    !std::ranges::all_of(groups_, [](const Group& group) { return group.capacity.has_value(); }));
  // The backlog of a model that ran at the least capacity is not one that the workload would have had.
  if (was_bound && !comparison_.is_bound) model_.reset();
  if (!continues_with(round)) return start_model(round);
  feed_model(round);
  run_model(round);
}

Checkpoint Prediction::checkpoint() const {
  const scaling::State& state = model_->state();
  Checkpoint now{model_->replicas().desired(), {}, state.recommendations, state.last_active_ms};
  for (const Group& group : groups_) now.groups.push_back({model_->topic(group.trigger).backlog(), group.capacity});
  for (scaling::Recommendation& past : now.recommendations) past.at_ms -= model_->now_ms();
  if (now.last_active_ms) *now.last_active_ms -= model_->now_ms();
  return now;
}

std::optional<Checkpoint> Prediction::hand_over() const {
  if (comparison_.is_bound) return std::nullopt;
  return model_ ? checkpoint() : taken_over_;
}

void Prediction::take_over(Checkpoint checkpoint) {
  if (checkpoint.groups.size() != groups_.size()) return;
  for (std::size_t i = 0; i < groups_.size(); ++i) groups_[i].capacity = checkpoint.groups[i].capacity;
  taken_over_ = std::move(checkpoint);
}

void Prediction::start_model(const Round& round) {
  const std::optional<Checkpoint> from = model_ ? checkpoint() : std::exchange(taken_over_, std::nullopt);
  workload_model::Policy policy = policy_.policy;
  std::vector<workload_model::TopicModel> topics(policy.triggers.size(), workload_model::TopicModel({}, 0));
  std::optional<std::int32_t> members;
  for (Group& group : groups_) {
    const workload_model::LagTrigger& trigger = policy.triggers[group.trigger];
    const scaling::FlowSample& offsets = *round.triggers[group.trigger].offsets;
    group.real.emplace(trigger.delay, offsets);
    // A workload with a part of a group has that part of the partitions, and of the messages.
    const double share = policy_.triggers[group.trigger].group_share;
    const auto partitions = static_cast<std::size_t>(std::ceil(static_cast<double>(group.real->slots()) * share));
    workload_model::Workload workload;
    workload.partitions = offsets.shared ? 0 : static_cast<std::int32_t>(partitions);
    if (offsets.shared) workload.rebalance_pause_ms = 0;
    if (trigger.lag_at_commit) workload.commit_interval_ms = std::llround(trigger.delay.commit_interval_s * 1'000);
    const double target_s = trigger.delay.target_s.value_or(std::numeric_limits<double>::infinity());
    topics[group.trigger] = workload_model::TopicModel(workload, target_s * 1'000);
    if (from) {
      group.first_lags.reset();
      topics[group.trigger].set_backlog(fit_backlog(from->groups[&group - groups_.data()].backlog, partitions, 1));
    } else {
      group.first_lags = group.real->lags();
    }
    if (&group != &groups_.front()) continue;
    assumptions_.workload = workload;
    if (offsets.members) members = *offsets.members / trigger.delay.consumers_per_replica;
  }
  const std::int32_t real = round.replicas.value_or(members.value_or(policy.spec.hpa_min_replicas()));
  model_.emplace(std::move(policy), assumptions_.workload, std::move(topics), from ? from->replicas : real);
  started_ms_ = round.at_ms;
  if (!from) return;
  model_->state().recommendations = from->recommendations;
  model_->state().last_active_ms = from->last_active_ms;
}

// A backlog that nobody works on would be there at any size. Any other is the result of the real size: a scaled
// workload would not have it, and would already have grown for the load.
void Prediction::start_without_checkpoint(Group& group, const RealGroup::Interval& first, double seconds,
                                          bool has_consumers) {
  const std::vector<double> lags = *std::exchange(group.first_lags, std::nullopt);
  const double share = policy_.triggers[group.trigger].group_share;
  workload_model::TopicModel& topic = model_->topic(group.trigger);
  const std::size_t partitions = topic.backlog().lags.size();
  if (!has_consumers || first.arrived + first.consumed == 0)
    return topic.set_backlog(fit_backlog({lags}, partitions, share));
  if (!group.capacity || sum_of(lags) <= first.arrived) return;
  double needed = std::ceil(first.arrived * share / seconds / std::max(kCapacityMin, *group.capacity));
  if (!topic.is_shared()) needed = std::min(needed, static_cast<double>(partitions));
  const auto replicas = static_cast<std::int32_t>(std::min<double>(needed, policy_.policy.spec.max_replica_count));
  if (replicas > model_->replicas().desired()) model_->replicas() = {assumptions_.workload, replicas};
}

void Prediction::feed_model(const Round& round) {
  const double seconds = static_cast<double>(round.at_ms - started_ms_ - model_->now_ms()) / 1'000;
  workload_model::Workload& assumed = assumptions_.workload;
  for (std::size_t i = 0; i < round.triggers.size(); ++i) {
    if (!policy_.triggers[i].measures_lag) model_->set_reading(i, round.triggers[i].reading);
  }
  for (Group& group : groups_) {
    const Round::Trigger& real = round.triggers[group.trigger];
    const double share = policy_.triggers[group.trigger].group_share;
    const int per_replica = policy_.policy.triggers[group.trigger].delay.consumers_per_replica;
    const double replicas =
        round.replicas ? *round.replicas / share : static_cast<double>(real.offsets->members.value_or(1)) / per_replica;
    const RealGroup::Interval interval = group.real->add(*real.offsets, replicas);
    if (group.first_lags) start_without_checkpoint(group, interval, seconds, real.offsets->members != 0);
    comparison_.totals.messages += interval.arrived * share;
    comparison_.totals.real.late_messages += interval.late * share;
    if (interval.late > 0) comparison_.includes_handling = real.offsets->reports.empty();
    const double capacity = std::max(kCapacityMin, group.capacity.value_or(group.real->least_capacity()));
    workload_model::TopicModel& topic = model_->topic(group.trigger);
    topic.add_rate(model_->now_ms(), interval.arrived * share / seconds);
    topic.set_capacity(capacity);
    for (const scaling::MemberReport& report : real.offsets->reports) {
      if (report.threads > 0 && group.capacity) topic.set_threads(report.threads * per_replica);
    }
    if (&group == &groups_.front()) assumed.capacity = capacity;
    if (share == 1) topic.set_shares(group.real->arrival_weights());
    if (real.status.startup_s) assumed.startup_ms = std::llround(*real.status.startup_s * 1'000);
    if (real.status.pause_s) assumed.rebalance_pause_ms = std::llround(*real.status.pause_s * 1'000);
  }
  model_->replicas().set_costs(assumed.startup_ms, assumed.rebalance_pause_ms);
}

double Prediction::predicted_late_messages() const {
  double late = 0;
  for (const Group& group : groups_) late += model_->topic(group.trigger).late_messages();
  return late;
}

void Prediction::run_model(const Round& round) {
  const std::int64_t until_ms = round.at_ms - started_ms_;
  const double late_before = predicted_late_messages();
  ObservedTotals more;
  while (model_->now_ms() < until_ms) {
    if (model_->is_due()) model_->decide();
    const std::int64_t from_ms = model_->now_ms();
    model_->advance(until_ms);
    if (!round.replicas) continue;
    const double seconds = static_cast<double>(model_->now_ms() - from_ms) / 1'000;
    more.seconds += seconds;
    more.real.replica_seconds += *round.replicas * seconds;
    more.predicted.replica_seconds += model_->replicas().desired() * seconds;
  }
  more.real.worst_wait_s = comparison_.real.wait_s.value_or(0);
  comparison_.predicted.replicas = model_->replicas().desired();
  std::size_t rates = 0;
  for (const Group& group : groups_) {
    workload_model::TopicModel& topic = model_->topic(group.trigger);
    rates += topic.forget_consumed();
    if (comparison_.is_bound) continue;
    comparison_.predicted.wait_s = std::max(comparison_.predicted.wait_s.value_or(0), topic.oldest_age_ms() / 1'000);
    more.predicted.worst_wait_s = std::max(more.predicted.worst_wait_s, topic.worst_delay_ms() / 1'000);
  }
  if (comparison_.is_bound) {
    more.bounded_seconds = more.seconds;
  } else {
    more.predicted.late_messages = predicted_late_messages() - late_before;
  }
  comparison_.totals.add(more);
  if (rates > kRatesMax) start_model(round);
}

}  // namespace gantry::scaler

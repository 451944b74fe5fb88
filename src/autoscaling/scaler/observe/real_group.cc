#include "scaler/observe/real_group.h"

#include <algorithm>
#include <cmath>

namespace gantry::scaler {
namespace {

constexpr double kArrivalsFadeMs = 600'000;
constexpr double kEvenWeightMessages = 200;  // for each slot; keeps chance from looking like a hot key
constexpr double kReadingsPerTarget = 50;

std::size_t slot_of(const scaling::FlowSample& sample, std::size_t partition) {
  if (sample.shared) return 0;
  return sample.partitions[partition].slot.value_or(static_cast<std::int32_t>(partition));
}

std::vector<double> lags_by_slot(const scaling::FlowSample& sample) {
  std::vector<double> lags;
  for (std::size_t i = 0; i < sample.partitions.size(); ++i) {
    lags.resize(std::max(lags.size(), slot_of(sample, i) + 1));
    lags[slot_of(sample, i)] += sample.partitions[i].lag;
  }
  return lags;
}

std::vector<double> produced_of(const scaling::FlowSample& sample) {
  std::vector<double> produced(sample.partitions.size());
  std::ranges::transform(sample.partitions, produced.begin(), &scaling::PartitionOffsets::produced);
  return produced;
}

}  // namespace

RealGroup::RealGroup(const scaling::DelayOptions& options, const scaling::FlowSample& first)
    : options_(options),
      shared_(first.shared),
      at_ms_(first.at_ms),
      last_(first.partitions),
      lags_(lags_by_slot(first)),
      recent_arrivals_(lags_.size()),
      first_{first.at_ms, produced_of(first)},
      history_{first_},
      judged_(first_.produced),
      consumed_{{first.at_ms, 0}} {}

bool RealGroup::continues_with(const scaling::FlowSample& sample) const {
  return sample.shared == shared_ && sample.partitions.size() == last_.size() && lags_by_slot(sample).size() == slots();
}

RealGroup::Interval RealGroup::add(const scaling::FlowSample& sample, double replicas) {
  Interval interval;
  const double kept = std::exp(static_cast<double>(at_ms_ - sample.at_ms) / kArrivalsFadeMs);
  for (double& arrivals : recent_arrivals_) arrivals *= kept;
  for (std::size_t i = 0; i < last_.size(); ++i) {
    const double arrived = std::max(0.0, sample.partitions[i].produced - last_[i].produced);
    interval.arrived += arrived;
    recent_arrivals_[slot_of(sample, i)] += arrived;
    interval.consumed += std::max(0.0, sample.partitions[i].consumed() - last_[i].consumed());
  }
  if (options_.target_s) interval.late = count_late(sample);
  measure_capacity(sample, interval.consumed, replicas);
  at_ms_ = sample.at_ms;
  last_ = sample.partitions;
  lags_ = lags_by_slot(sample);
  return interval;
}

// Messages from before the first reading can still become late. They are taken to have come at the rate since then.
double RealGroup::produced_at(double at_ms, std::size_t partition, const scaling::FlowSample& sample) const {
  const bool is_covered = at_ms >= static_cast<double>(first_.at_ms) && history_.size() > 1;
  const Offsets& from = is_covered ? history_[0] : first_;
  const std::int64_t to_ms = is_covered ? history_[1].at_ms : sample.at_ms;
  const double to = is_covered ? history_[1].produced[partition] : sample.partitions[partition].produced;
  const auto span_ms = static_cast<double>(std::max<std::int64_t>(1, to_ms - from.at_ms));
  const double part = std::min(1.0, (at_ms - static_cast<double>(from.at_ms)) / span_ms);
  return std::floor(std::lerp(from.produced[partition], to, part));
}

// A commit trails the work by half its interval on average, so a message has that much longer.
double RealGroup::count_late(const scaling::FlowSample& sample) {
  const double allowed_ms = (*options_.target_s + options_.commit_interval_s / 2) * 1'000;
  if (static_cast<double>(sample.at_ms - history_.back().at_ms) >= allowed_ms / kReadingsPerTarget)
    history_.push_back({sample.at_ms, produced_of(sample)});
  const double due_ms = static_cast<double>(sample.at_ms) - allowed_ms;
  while (history_.size() > 2 && static_cast<double>(history_[1].at_ms) <= due_ms) history_.pop_front();
  const double last_due_ms = static_cast<double>(at_ms_) - allowed_ms;
  const std::vector<double> waiting = estimator_.waiting_shares(sample, estimator_.update(sample));
  double late = 0;
  for (std::size_t i = 0; i < judged_.size(); ++i) {
    if (last_due_ms < static_cast<double>(first_.at_ms)) judged_[i] = produced_at(last_due_ms, i, sample);
    const double due = produced_at(due_ms, i, sample);
    const scaling::PartitionOffsets& offsets = sample.partitions[i];
    // Only the consumers' reports show that the handling of an uncommitted message has started.
    const double started = offsets.produced - offsets.lag * (sample.reports.empty() ? 1 : waiting[i]);
    late += std::max(0.0, due - std::max(judged_[i], started));
    judged_[i] = due;
  }
  return late;
}

void RealGroup::measure_capacity(const scaling::FlowSample& sample, double consumed, double replicas) {
  const double working = std::max(1.0, shared_ ? replicas : std::min(replicas, static_cast<double>(slots())));
  consumed_.push_back({sample.at_ms, consumed_.back().by_busiest_replica + consumed / working});
  const auto window_ms = static_cast<std::int64_t>(std::max(60.0, 10 * options_.commit_interval_s) * 1'000);
  while (sample.at_ms - consumed_[1].at_ms >= window_ms) consumed_.pop_front();
  const std::int64_t span_ms = std::max<std::int64_t>(1, sample.at_ms - consumed_.front().at_ms);
  recent_capacity_ = (consumed_.back().by_busiest_replica - consumed_.front().by_busiest_replica) * 1'000 /
                     std::max(static_cast<double>(span_ms), options_.commit_interval_s * 1'000);
  if (span_ms >= window_ms) proven_capacity_ = std::max(proven_capacity_, recent_capacity_);
}

std::vector<double> RealGroup::arrival_weights() const {
  std::vector<double> weights = recent_arrivals_;
  for (double& weight : weights) weight += kEvenWeightMessages;
  return weights;
}

}  // namespace gantry::scaler

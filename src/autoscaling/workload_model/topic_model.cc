#include "workload_model/topic_model.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numeric>

#include "base/invariant.h"

namespace gantry::workload_model {
namespace {

constexpr double kBucketsPerRootMs = 4;  // a bucket is 0.1 s wide at a delay of 40 s
constexpr double kRoundingMessages = 1e-6;

}  // namespace

TopicModel::TopicModel(const Workload& workload, double target_ms)
    : capacity_(workload.capacity),
      shared_(workload.partitions == 0),
      shared_limit_(workload.shared_limit),
      warm_up_slowdown_(workload.warm_up_slowdown),
      incident_(workload.incident),
      commit_interval_ms_(workload.commit_interval_ms),
      target_ms_(target_ms) {
  const std::int32_t count = std::max(1, workload.partitions);
  partitions_.assign(count, {.share = (1 - workload.hot_share) / count});
  partitions_.front().share += workload.hot_share;
  if (workload.handlers.threads > 0) pool_.emplace(workload.handlers, started());
}

std::vector<double> TopicModel::started() const {
  std::vector<double> all;
  all.reserve(partitions_.size());
  for (const Partition& partition : partitions_) all.push_back(produced_in(partition) - partition.lag);
  return all;
}

double TopicModel::unfinished(std::size_t partition) const {
  const Partition& one = partitions_[partition];
  if (!pool_) return one.lag;
  // Consumers of a shared queue acknowledge each message by itself.
  return shared_ ? one.lag + pool_->running(partition)
                 : std::max(one.lag, produced_in(one) - pool_->finished(partition));
}

void TopicModel::set_threads(std::int32_t threads) {
  if (!pool_) pool_.emplace(Handlers{}, started());
  pool_->set_threads(threads);
}

std::vector<scaling::MemberReport> TopicModel::reports(std::int32_t members) const {
  constexpr double kFetchedMax = 1'000;  // for each queue, as in Java's client
  constexpr std::int32_t kSharingReportsMax = 8;
  if (!pool_ || members == 0) return {};
  const auto count = static_cast<std::int32_t>(partitions_.size());
  const std::int32_t owners = std::min(members, shared_ ? kSharingReportsMax : count);
  const scaling::MemberReport common{
      .at_ms = now_ms_, .threads = pool_->threads(), .topics = {pool_->means(shared_ ? members : owners)}};
  std::vector<scaling::MemberReport> all(owners, common);
  for (std::int32_t owner = 0, i = 0; owner < owners && !shared_; ++owner) {
    for (std::int32_t left = count / owners + (owner < count % owners ? 1 : 0); left > 0; --left, ++i) {
      const double fetched = std::min(kFetchedMax, partitions_[i].lag);
      all[owner].queues.push_back({i, pool_->running(i) + fetched, partitions_[i].lag - fetched});
    }
  }
  return all;
}

void TopicModel::add_rate(std::int64_t from_ms, double rate) {
  const Segment last = segments_.back();
  if (!invariant(from_ms >= std::max(last.start_ms, now_ms_), "a rate does not change the past")) return;
  if (from_ms == last.start_ms) {
    segments_.back().rate = rate;
    return;
  }
  const double produced = last.produced_before + last.rate * static_cast<double>(from_ms - last.start_ms) / 1'000;
  segments_.push_back({from_ms, rate, produced});
  if (from_ms == now_ms_) ++segment_;
}

Backlog TopicModel::backlog() const {
  Backlog backlog{{}, oldest_age_ms_};
  for (const Partition& partition : partitions_) backlog.lags.push_back(partition.lag);
  return backlog;
}

void TopicModel::set_backlog(const Backlog& backlog) {
  const std::vector<double>& lags = backlog.lags;
  if (!invariant(lags.size() == partitions_.size() && segments_.size() == 1, "a backlog is set at the start")) return;
  segments_.front().produced_before = produced_ = lag_ = lag_at_commit_ =
      std::accumulate(lags.begin(), lags.end(), 0.0);
  double since_oldest = 0;  // messages of the whole topic
  for (std::size_t i = 0; i < lags.size(); ++i) {
    partitions_[i].lag = lags[i];
    partitions_[i].correction = lags[i] - produced_ * partitions_[i].share;
    if (lags[i] > 0) since_oldest = std::max(since_oldest, lags[i] / partitions_[i].share);
  }
  if (since_oldest == 0 || backlog.age_ms < 1) return;
  // The messages are taken to have arrived evenly since the oldest one.
  oldest_age_ms_ = backlog.age_ms;
  const double rate = since_oldest * 1'000 / oldest_age_ms_;
  for (Partition& partition : partitions_) partition.age_ms = partition.lag / partition.share / rate * 1'000;
  segments_.insert(segments_.begin(), {-std::llround(oldest_age_ms_), rate, produced_ - since_oldest});
  segment_ = 1;
}

void TopicModel::set_shares(std::span<const double> arrivals) {
  constexpr double kShareMin = 1e-6;  // A partition's lag is divided by its share.
  const double all = std::accumulate(arrivals.begin(), arrivals.end(), 0.0);
  if (arrivals.size() != partitions_.size() || all <= 0) return;
  for (std::size_t i = 0; i < arrivals.size(); ++i) {
    const double share = std::max(kShareMin, arrivals[i] / all);
    partitions_[i].correction += produced_ * (partitions_[i].share - share);
    partitions_[i].share = share;
  }
}

std::size_t TopicModel::forget_consumed() {
  std::size_t oldest = segment_;
  for (Partition& partition : partitions_) {
    if (partition.lag == 0) partition.segment = segment_;
    oldest = std::min(oldest, partition.segment);
  }
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<std::ptrdiff_t>(oldest));
  for (Partition& partition : partitions_) partition.segment -= oldest;
  segment_ -= oldest;
  return segments_.size();
}

std::int64_t TopicModel::next_rate_change_ms() const {
  return segment_ + 1 < segments_.size() ? segments_[segment_ + 1].start_ms : std::numeric_limits<std::int64_t>::max();
}

std::int64_t TopicModel::next_change_ms() const {
  std::int64_t next_ms = next_rate_change_ms();
  for (const std::int64_t edge_ms : {incident_.start_ms, incident_.start_ms + incident_.length_ms}) {
    if (edge_ms > now_ms_) next_ms = std::min(next_ms, edge_ms);
  }
  if (commit_interval_ms_ == 0) return next_ms;
  // Commits fall between the HPA's syncs, as they would by chance.
  const std::int64_t since_commit_ms = (now_ms_ + commit_interval_ms_ * 2 / 3) % commit_interval_ms_;
  return std::min(next_ms, now_ms_ + commit_interval_ms_ - since_commit_ms);
}

// Each consumer gets a range of partitions, and the first ones get one more if they do not divide evenly.
std::span<TopicModel::Partition> TopicModel::assigned_to(std::size_t owner, std::size_t owners) {
  const std::size_t each = partitions_.size() / owners;
  const std::size_t extra = partitions_.size() % owners;
  return std::span(partitions_).subspan(owner * each + std::min(owner, extra), each + (owner < extra ? 1 : 0));
}

// The consumers divide the shared limit evenly. What one of them does not need goes to the others.
double TopicModel::budget_within_limit(std::size_t owners, double arrived, double budget, double limit) {
  if (budget * static_cast<double>(owners) <= limit) return budget;
  std::vector<double> waiting(owners);
  for (std::size_t owner = 0; owner < owners; ++owner) {
    for (const Partition& partition : assigned_to(owner, owners))
      waiting[owner] += partition.lag + arrived * partition.share;
  }
  std::ranges::sort(waiting);
  for (std::size_t i = 0; i < owners; ++i) {
    const double even_share = limit / static_cast<double>(owners - i);
    if (waiting[i] >= even_share) return std::min(budget, even_share);
    limit -= waiting[i];
  }
  return budget;
}

void TopicModel::commit() {
  lag_at_commit_ = lag_;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    partitions_[i].committed = produced_in(partitions_[i]) - unfinished(i);
    lag_at_commit_ += unfinished(i) - partitions_[i].lag;
  }
}

void TopicModel::advance(std::int64_t to_ms, Consumers consumers) {
  const Incident incident = incident_.is_active(now_ms_) ? incident_ : Incident{};
  partitions_.front().cost = incident.partition_slowdown;
  partitions_.front().blocked = incident.partition_blocked;
  step_ms_ = static_cast<double>(to_ms - now_ms_);
  const double step_s = step_ms_ / 1'000;
  const Segment& segment = segments_[segment_];
  now_ms_ = to_ms;
  produced_ = segment.produced_before + segment.rate * static_cast<double>(to_ms - segment.start_ms) / 1'000;
  lag_ = oldest_age_ms_ = 0;

  const std::size_t owners = std::clamp<std::size_t>(consumers.working + consumers.lingering, 1, partitions_.size());
  const double arrived = segment.rate * step_s;
  const std::int32_t warm = consumers.working - consumers.warming;
  const double speed = shared_ ? warm + consumers.warming / warm_up_slowdown_ : 1;
  const double budget =
      budget_within_limit(owners, arrived, capacity_ / incident.slowdown * step_s * speed, shared_limit_ * step_s);
  for (std::int32_t owner = 0; owner < static_cast<std::int32_t>(owners); ++owner) {
    const double part = shared_ || owner < warm ? 1 : (owner < consumers.working ? 1 / warm_up_slowdown_ : 0);
    consume(assigned_to(owner, owners), arrived, budget * part);
  }
  if (pool_) {
    // Whatever lowers a replica's throughput makes each message take longer.
    const double effective = warm + consumers.warming / warm_up_slowdown_;
    const double rate = consumers.working == 0 ? 0 : budget / step_s * (shared_ ? 1 : effective) / consumers.working;
    pool_->advance(to_ms, step_s, rate > 0 ? pool_->threads() / rate : 0, started());
  }
  if (commit_interval_ms_ > 0 && (to_ms + commit_interval_ms_ * 2 / 3) % commit_interval_ms_ == 0) commit();
  if (to_ms == next_rate_change_ms()) ++segment_;
}

// A consumer divides its time among its partitions in proportion to their lag.
void TopicModel::consume(std::span<Partition> assigned, double arrived, double budget) {
  double waiting = 0, lag_before = 0;
  const Partition& first = assigned.front();
  for (const Partition& partition : assigned) {
    lag_before += partition.lag;
    if (!partition.blocked) waiting += (partition.lag + arrived * partition.share) * partition.cost;
  }
  const double left = waiting <= budget + kRoundingMessages ? 0 : 1 - budget / waiting;
  if (lag_before == 0 && left == 0 && !first.blocked && first.cost == 1) return record_delay(0, waiting);
  const double busy_share = waiting < budget ? waiting / budget : 1;
  for (Partition& partition : assigned) {
    const double messages = partition.lag + arrived * partition.share;
    partition.lag = partition.blocked ? messages : messages * left;
    if (messages > 0) track_delays(partition, messages - partition.lag, busy_share);
    lag_ += partition.lag;
    oldest_age_ms_ = std::max(oldest_age_ms_, partition.age_ms);
  }
}

// `consumed` messages left the partition during the first `busy_share` of the last step.
void TopicModel::track_delays(Partition& partition, double consumed, double busy_share) {
  // Positions count the whole topic's arrivals. Rounding must not place a message before a preceding idle period.
  const double head = produced_ * (1 + 1e-12) + kRoundingMessages - partition.lag / partition.share;
  const double moved = consumed / partition.share;
  double last_delay_ms = 0;
  while (partition.segment < segment_ && segments_[partition.segment + 1].produced_before <= head) {
    const Segment& reached = segments_[++partition.segment];
    if (partition.age_ms <= 0 || head - reached.produced_before >= moved) continue;
    // The delay can peak within a step, at the message that arrived when the rate changed.
    const double done_at = busy_share * (1 - (head - reached.produced_before) / moved);
    last_delay_ms = std::max(last_delay_ms, static_cast<double>(now_ms_ - reached.start_ms) - (1 - done_at) * step_ms_);
  }
  const Segment& segment = segments_[partition.segment];
  const double offset_ms = segment.rate > 0 ? std::max(0.0, head - segment.produced_before) / segment.rate * 1'000 : 0;
  const double age_ms =
      partition.lag > 0 ? std::max(0.0, static_cast<double>(now_ms_ - segment.start_ms) - offset_ms) : 0;
  const double end_delay_ms = partition.lag > 0 ? age_ms : last_delay_ms;
  for (const double part : {0.25, 0.75})
    record_delay(partition.age_ms + part * (end_delay_ms - partition.age_ms), consumed / 2);
  worst_delay_ms_ = std::max(worst_delay_ms_, std::max(age_ms, last_delay_ms));
  partition.age_ms = age_ms;
}

void TopicModel::record_delay(double delay_ms, double messages) {
  const auto bucket = static_cast<std::size_t>(std::sqrt(delay_ms) * kBucketsPerRootMs);
  if (bucket >= delay_histogram_.size()) delay_histogram_.resize(bucket + 1);
  delay_histogram_[bucket] += messages;
  if (delay_ms > target_ms_) late_messages_ += messages;
}

std::vector<scaling::PartitionOffsets> TopicModel::offsets() const {
  std::vector<scaling::PartitionOffsets> all;
  all.reserve(partitions_.size());
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    const double produced = produced_in(partitions_[i]);
    all.push_back({produced, commit_interval_ms_ > 0 ? produced - partitions_[i].committed : unfinished(i)});
  }
  return all;
}

double TopicModel::finish_p99_delay_ms() {
  for (const Partition& partition : partitions_) record_delay(partition.age_ms, partition.lag);
  double remaining = 0.99 * std::accumulate(delay_histogram_.begin(), delay_histogram_.end(), 0.0);
  std::size_t bucket = 0;
  while (bucket + 1 < delay_histogram_.size() && remaining > delay_histogram_[bucket])
    remaining -= delay_histogram_[bucket++];
  return std::pow(static_cast<double>(bucket) / kBucketsPerRootMs, 2);
}

}  // namespace gantry::workload_model

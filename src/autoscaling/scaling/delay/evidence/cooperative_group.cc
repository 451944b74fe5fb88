#include "scaling/delay/evidence/cooperative_group.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "scaling/delay/evidence/slot_sums.h"

namespace gantry::scaling {
namespace {

constexpr double kSyncTimeoutSeconds = 30;  // the default of request.timeout.ms
constexpr double kRebalancePolls = 4;       // A member joins and syncs in each of two rounds.
constexpr double kLatestSeconds = 10;       // the shortest time over which arrivals are counted
constexpr double kAssumedRateMin = 1;       // of a member, so that a few records in a quiet topic are no rise
constexpr double kUnprovenRise = 1.25;      // Members whose capacity is unknown probably have this much room.
constexpr double kChanceDeviations = 2;
constexpr double kEarlyWaitSeconds = 8;
constexpr double kWaitingShare = 0.3;  // of the work; one slow record holds back less
constexpr double kBatchContrast = 3;   // A batch is this many times the arrivals just before and after it.
constexpr double kSimilarBatch = 2;
constexpr double kBatchKeptSeconds = 86'400;

struct Arrivals {
  double rate = 0;
  double span_s = 0;
};

// In up to three periods in a row, the latest first.
std::vector<Arrivals> latest_arrivals(const OffsetHistory& history) {
  std::vector<Arrivals> periods;
  for (const OffsetHistory::Point* to = &history.now(); periods.size() < 3;) {
    const OffsetHistory::Point* from = history.before(*to, kLatestSeconds);
    if (from == nullptr) break;
    periods.push_back({(to->work - from->work) / (to->at_s - from->at_s), to->at_s - from->at_s});
    to = from;
  }
  return periods;
}

// Whether a good part of the work certainly waits, and is consumed more slowly than it arrives.
bool is_falling_behind(const OffsetHistory& history, const Flow& flow) {
  const OffsetHistory::Point& now = history.now();
  const OffsetHistory::Point* from = history.before(now, flow.scales.throughput_window());
  if (from == nullptr || from->at_s * 1'000 < static_cast<double>(flow.size.changed_ms)) return false;
  const double error_s = std::min(flow.scales.commit, now.at_s - (&now - 1)->at_s) / 2;
  double share = 0, arriving = 0, consuming = 0;
  for (size_t i = 0; i < flow.partitions.size(); ++i) {
    const OffsetHistory::Offsets& offsets = now.partitions[i];
    const double wait_s = history.age_at(i, offsets.consumed) - offsets.commit_age_s - error_s;
    const double rate = OffsetHistory::consume_rate(*from, now, i);
    if (wait_s < kEarlyWaitSeconds || rate <= 0 || offsets.idle_s > flow.scales.behind()) continue;
    share += flow.partitions[i].share;
    arriving += (offsets.produced - from->partitions[i].produced) / (now.at_s - from->at_s);
    consuming += rate;
  }
  return share >= kWaitingShare && arriving > consuming;
}

}  // namespace

bool has_long_polls(int32_t poll_records, double rate, double target_s) {
  return kRebalancePolls * poll_records > rate * std::min(target_s, 2 * kSyncTimeoutSeconds);
}

double CooperativeGroup::busiest_share(const Flow& flow, int32_t replicas) const {
  return SlotSums(flow, &PartitionFlow::share).busiest(replicas * consumers_per_replica_) * consumers_per_replica_;
}

// Records that both arrived and were committed within a period were handled in it, whatever the commit interval.
void CooperativeGroup::prove_capacity(const OffsetHistory& history, const Flow& flow) {
  const OffsetHistory::Point& now = history.now();
  for (const OffsetHistory::Point& from : history.points()) {
    const double span_s = now.at_s - from.at_s;
    if (span_s < kLatestSeconds || from.at_s * 1'000 < static_cast<double>(flow.size.changed_ms)) continue;
    double handled = 0;
    for (size_t i = 0; i < now.partitions.size(); ++i)
      handled += std::max(0.0, now.partitions[i].consumed - from.partitions[i].produced);
    proven_ = std::max(proven_, handled / span_s / std::max(flow.size.joined, flow.size.listed));
  }
}

// A batch looks like the start of a rise. Once the group has had one, a rise of that height must last for two periods.
std::optional<double> CooperativeGroup::risen_rate(const OffsetHistory& history, double covered, double usual) {
  const std::vector<Arrivals> periods = latest_arrivals(history);
  if (periods.empty()) return std::nullopt;
  const double now_s = history.now().at_s;
  if (now_s - batch_.at_s > kBatchKeptSeconds) batch_ = {};
  if (periods.size() == 3 && periods[1].rate > kBatchContrast * std::max(periods[0].rate, periods[2].rate) &&
      kSimilarBatch * periods[1].rate > batch_.rate)
    batch_ = {std::max(batch_.rate, periods[1].rate), now_s};

  const auto is_risen = [covered](const Arrivals& one) {
    return one.rate > covered + kChanceDeviations * std::sqrt(covered / one.span_s);
  };
  const double rate = periods[0].rate;
  const bool may_be_batch = rate <= kSimilarBatch * batch_.rate && (periods.size() < 2 || !is_risen(periods[1]));
  if (!is_risen(periods[0]) || may_be_batch) return std::nullopt;
  // On average, the rise began in the middle of the period, and a second step would come too late.
  return rate + (rate - usual);
}

double CooperativeGroup::safe_capacity(const Flow& flow) const {
  const Capacity& capacity = flow.capacity;
  if (capacity.is_known() && capacity.basis != Capacity::Basis::exploring) return capacity.rate;
  return std::max({capacity.best, proven_, capacity.is_known() ? 0 : kAssumedRateMin * consumers_per_replica_});
}

std::optional<SingleStep> CooperativeGroup::read(const FlowSample& sample, const OffsetHistory& history,
                                                 const Flow& flow) {
  // Brokers do not name the assignor during a rebalance.
  if (!sample.is_rebalancing || sample.cooperative_poll_records > 0) poll_records_ = sample.cooperative_poll_records;
  if (poll_records_ == 0 || !flow.rates_known || flow.size.joined == 0) return std::nullopt;
  prove_capacity(history, flow);
  SingleStep step{.arrival_rate = std::max(flow.arrival_rate, flow.average_rate), .capacity = safe_capacity(flow)};
  if (!has_long_polls(poll_records_, step.capacity / consumers_per_replica_, flow.scales.target)) return std::nullopt;

  double covered = step.capacity / busiest_share(flow, *flow.size.replicas);
  // A trial with fewer replicas exceeds the proven capacity on purpose.
  covered = std::max(covered, flow.average_rate) * (flow.capacity.is_known() ? 1 : kUnprovenRise);
  const std::optional<double> rate = risen_rate(history, covered, flow.average_rate);
  // A scaler that has just started knows too little of the usual arrivals to see a rise.
  if (rate && (flow.average_known || flow.capacity.is_known())) {
    step.need = SingleStep::Need::arrivals_rose;
    step.arrival_rate = std::max(step.arrival_rate, *rate);
  } else if (flow.size.joined == flow.size.replicas && is_falling_behind(history, flow)) {
    step.need = SingleStep::Need::falling_behind;
  }
  const double poll_s = poll_records_ * consumers_per_replica_ / step.capacity;
  const double held_s = flow.backlog / flow.size.joined / step.capacity;
  // Records that have only just arrived may long have been handled, by members that are faster than they have proven.
  const bool is_backlog_real = flow.capacity.is_known() || step.need == SingleStep::Need::falling_behind;
  step.is_overdue = is_backlog_real && std::min(poll_s, held_s) >= kSyncTimeoutSeconds;
  return step;
}

}  // namespace gantry::scaling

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
constexpr double kLikelyRoom = 2;           // Until a commit shows more, they are taken to be half busy.
constexpr double kReadingSeconds = 15;      // the HPA's period
// The work that members with short polls may hold. It exceeds the target, because the expected rate counts a rise twice.
constexpr double kHarmlessTargets = 1.5;
constexpr int32_t kBlindStepMax = 6;  // A group that has proven far less than it needs may just have been idle.
constexpr double kBlindStepKeptSeconds = 86'400;  // The larger size is then the usual one.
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

// Whether a good part of the work certainly waits, and is consumed more slowly than it arrives. `proven` is the rate
// of the whole group.
bool is_falling_behind(const OffsetHistory& history, const Flow& flow, double proven) {
  const OffsetHistory::Point& now = history.now();
  const OffsetHistory::Point* from = history.before(now, flow.scales.throughput_window());
  if (from == nullptr || from->at_s < flow.undisturbed_since_s()) return false;
  const double error_s = std::min(flow.scales.commit, now.at_s - (&now - 1)->at_s) / 2;
  double share = 0, arriving = 0, consuming = 0;
  bool has_left_records = false;
  for (size_t i = 0; i < flow.partitions.size(); ++i) {
    const OffsetHistory::Offsets& offsets = now.partitions[i];
    const double wait_s = history.age_at(i, offsets.consumed) - offsets.commit_age_s - error_s;
    const double rate = OffsetHistory::consume_rate(*from, now, i);
    if (wait_s < kEarlyWaitSeconds || rate <= 0 || offsets.idle_s > flow.scales.behind()) continue;
    share += flow.partitions[i].share;
    arriving += (offsets.produced - from->partitions[i].produced) / (now.at_s - from->at_s);
    consuming += rate;
    has_left_records |= offsets.idle_s == 0 && offsets.consumed < (&now - 1)->partitions[i].produced;
  }
  // Members at their limit still handle what they have proven. Less can be a pause of fast members, who will catch up
  // alone, until a commit leaves records of the previous reading behind.
  const bool may_be_fast = !flow.capacity.is_known() && flow.capacity.best.at_least > kAssumedRateMin;
  const bool may_be_paused = may_be_fast && consuming < SingleStep::kPausedShare * proven * share && !has_left_records;
  return share >= kWaitingShare && arriving > consuming && !may_be_paused;
}

}  // namespace

bool has_long_polls(int32_t poll_records, double rate, double target_s) {
  return kRebalancePolls * poll_records > rate * std::min(target_s, 2 * kSyncTimeoutSeconds);
}

double CooperativeGroup::busiest_share(const Flow& flow, int32_t replicas) const {
  return SlotSums(flow, &PartitionFlow::share).busiest(replicas * consumers_per_replica_) * consumers_per_replica_;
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

LowerBound CooperativeGroup::safe_rate(const Flow& flow) const {
  const Capacity& capacity = flow.capacity;
  if (capacity.is_known() && capacity.basis != Capacity::Basis::exploring) return {*capacity.rate};
  return {std::max({capacity.best.at_least, proven_.proof().rate.at_least,
                    capacity.is_known() ? 0 : kAssumedRateMin * consumers_per_replica_})};
}

// The next commit shows whether the members keep up with `rate`. This estimates the work that they hold by then, if not.
bool CooperativeGroup::can_await_commit(const OffsetHistory& history, const Flow& flow, LowerBound proven,
                                        double rate) const {
  const OffsetHistory::Point& now = history.now();
  const double share = busiest_share(flow, *flow.size.replicas);
  const double usual = flow.partitions_behind == 0 ? flow.average_rate * share : 0;
  const double likely = kLikelyRoom * std::max(proven.at_least, usual);
  double lag = 0, commit_age_s = flow.scales.commit;
  for (const OffsetHistory::Offsets& one : now.partitions) {
    lag += one.produced - one.consumed;
    commit_age_s = std::min<double>(commit_age_s, one.commit_age_s);
  }
  double held = 0;
  for (const OffsetHistory::Point& from : history.points())
    held = std::max(held, std::min(lag, now.produced - from.produced) * share - likely * (now.at_s - from.at_s));
  const double poll = poll_records_ * consumers_per_replica_;
  // Slow members would have only full polls for the whole rebalance, so an early step is no longer possible.
  if (held > kRebalancePolls * poll) return true;
  const double until_seen_s = std::max(kReadingSeconds, flow.scales.commit - commit_age_s) + kReadingSeconds / 2;
  const double held_s = (held + (rate * share - likely) * until_seen_s) / likely;
  // If a poll can make a rebalance time out, any backlog is too much.
  return held_s < (poll / likely < kSyncTimeoutSeconds ? kHarmlessTargets * flow.scales.target : 0);
}

void CooperativeGroup::follow_blind_step(const OffsetHistory& history, const Flow& flow) {
  if (!blind_) return;
  const OffsetHistory::Point& now = history.now();
  const double age_s = now.at_s - blind_->at_s;
  const bool has_returned = flow.size.replicas <= blind_->from && age_s > TimeScales::kMinute;
  if (has_returned || age_s > kBlindStepKeptSeconds) return blind_.reset();
  // Members commit in the step's rebalance, which shows nothing about the load after it.
  const double uncommitted_max_s = age_s - kReadingSeconds;
  for (size_t i = 0; i < now.partitions.size(); ++i) {
    if (flow.partitions[i].behind || history.age_at(i, now.partitions[i].consumed) > uncommitted_max_s) return;
  }
  blind_->has_kept_up = flow.size.replicas > blind_->from;
}

std::optional<SingleStep> CooperativeGroup::read(const FlowSample& sample, const OffsetHistory& history,
                                                 const Flow& flow) {
  // Brokers do not name the assignor during a rebalance.
  if (!sample.is_rebalancing || sample.cooperative_poll_records > 0) poll_records_ = sample.cooperative_poll_records;
  if (poll_records_ == 0 || !flow.rates_known || flow.size.joined == 0) return std::nullopt;
  proven_.update(history, flow);
  follow_blind_step(history, flow);
  SingleStep step{.arrival_rate = std::max(flow.arrival_rate, flow.average_rate), .proven = safe_rate(flow)};
  const double proven = step.proven.at_least;
  if (!has_long_polls(poll_records_, proven / consumers_per_replica_, flow.scales.target)) return std::nullopt;

  const double share = busiest_share(flow, *flow.size.replicas);
  // A trial with fewer replicas exceeds the proven capacity on purpose.
  const double covered = std::max(proven / share, flow.average_rate) * (flow.capacity.is_known() ? 1 : kUnprovenRise);
  std::optional<double> rate = risen_rate(history, covered, flow.average_rate);
  if (rate && !flow.capacity.is_known()) {
    // A scaler that has just started knows too little of the usual arrivals to see a rise.
    if (!flow.average_known || (blind_ && blind_->has_kept_up) || can_await_commit(history, flow, step.proven, *rate)) {
      rate.reset();
    } else {
      if (!blind_) blind_ = {*flow.size.replicas, history.now().at_s};
      step.replicas_max = kBlindStepMax * blind_->from;
    }
  }
  if (rate) {
    step.need = SingleStep::Need::arrivals_rose;
    step.arrival_rate = std::max(step.arrival_rate, *rate);
  } else if (flow.size.joined == flow.size.replicas && is_falling_behind(history, flow, proven / share)) {
    step.need = SingleStep::Need::falling_behind;
  }
  const double poll_s = poll_records_ * consumers_per_replica_ / proven;
  const double held_s = flow.backlog / flow.size.joined / proven;
  // Records that have only just arrived may long have been handled, by members that are faster than they have proven.
  const bool is_backlog_real = flow.capacity.is_known() || step.need == SingleStep::Need::falling_behind;
  step.is_overdue = is_backlog_real && std::min(poll_s, held_s) >= kSyncTimeoutSeconds;
  return step;
}

}  // namespace gantry::scaling

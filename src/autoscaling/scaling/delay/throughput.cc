#include "scaling/delay/throughput.h"

#include <algorithm>
#include <cmath>

#include "scaling/delay/slot_sums.h"

namespace gantry::scaling {
namespace {

using Point = OffsetHistory::Point;

constexpr double kReadingAgeSeconds = 2;    // readings come from a cache
constexpr double kDefaultPauseSeconds = 5;  // of a rebalance
constexpr double kSaturatedShare = 0.9;     // of the partitions
// In standard deviations of a message count. The worst few partitions are often just unlucky, so they need more.
constexpr double kChanceOfMost = 2;
constexpr double kChanceOfFew = 3;
constexpr double kMessagesOfFewMin = 20;
constexpr double kSkipFactor = 10;

// What happened in some partitions during a window.
struct Progress {
  double partitions = 0;
  double share = 0;
  double produced = 0;
  double consumed = 0;
  double rate = 0;  // between the first and the last commit
  double lag = 0;
  double wait_s = 0;

  void add(const Point& from, const Point& to, size_t index, const PartitionFlow& partition) {
    const OffsetHistory::Offsets &first = from.partitions[index], &last = to.partitions[index];
    const double moved = std::max(0.0, last.consumed - first.consumed);
    ++partitions;
    share += partition.share;
    produced += last.produced - first.produced;
    consumed += moved;
    rate += moved / (to.at_s - from.at_s - last.commit_age_s + first.commit_age_s);
    lag += last.produced - last.consumed;
    wait_s = std::max(wait_s, partition.wait_s);
  }
};

// Whether the messages of each reading were still uncommitted at the next one. An offset reset also fails this.
bool never_ran_dry(const Point& from, const Point& to, size_t partition) {
  for (const Point* point = &from; point != &to; ++point) {
    const OffsetHistory::Offsets &first = point->partitions[partition], &next = (point + 1)->partitions[partition];
    if (next.consumed >= first.produced || next.consumed < first.consumed) return false;
  }
  return true;
}

class ThroughputMeter {
 public:
  ThroughputMeter(const DelayOptions& options, const OffsetHistory& history, const Flow& flow)
      : scales_(options),
        history_(history),
        flow_(flow),
        now_(history.now()),
        consumers_(flow.shared ? flow.size.workers : std::min(flow.size.workers, flow.slots)),
        consumers_per_replica_(options.consumers_per_replica),
        configured_(options.replica_capacity.value_or(0)),
        changed_s_(static_cast<double>(flow.size.changed_ms) / 1'000),
        settled_s_(changed_s_ + options.rebalance_cost_s.value_or(kDefaultPauseSeconds)) {}

  ThroughputEvidence measure() {
    evidence_.is_calm = flow_.partitions_behind == 0;
    evidence_.can_shrink = flow_.size.joined > 1;
    if (consumers_ == 0) return evidence_;
    busiest_share_ = SlotSums(flow_, &PartitionFlow::share).busiest(consumers_) * consumers_per_replica_;
    for (const PartitionFlow& partition : flow_.partitions) {
      if (!partition.stalled) worst_wait_s_ = std::max(worst_wait_s_, partition.wait_s);
    }
    // A short window reacts quickly, and a long one sees a small difference.
    for (const double windows : {0.5, 1.0, 2.0, 6.0, 18.0}) {
      const Point* from = history_.before(now_, windows * scales_.throughput_window());
      if (from == nullptr || from->at_s < changed_s_ || skips_backlog(*from)) break;
      // While the group is behind, an older window may show a speed that it has lost.
      if (windows <= 1 || evidence_.is_calm) evidence_.at_least = std::max(evidence_.at_least, shown_since(*from));
      if (windows >= 1) measure_window(*from, windows == 1);
    }
    return evidence_;
  }

 private:
  // A hung message pins its partition's offset while later ones are consumed, and then the offset jumps.
  bool releases_offset(const Point& point, const Point& next) const {
    for (size_t i = 0; i < point.partitions.size(); ++i) {
      const OffsetHistory::Offsets& before = point.partitions[i];
      if (before.idle_s > scales_.target && next.partitions[i].consumed >= before.produced) return true;
    }
    return false;
  }

  // Such a jump, or an offset reset, ends a backlog at once. It must not pass for speed.
  bool skips_backlog(const Point& from) const {
    for (const Point* point = &from; point != &now_ && flow_.capacity.best > 0; ++point) {
      const Point& next = *(point + 1);
      const double consumed = next.consumed - point->consumed;
      const double usual = flow_.capacity.best * flow_.size.joined * (next.at_s - point->at_s + scales_.commit);
      if (consumed > kSkipFactor * std::max(usual, next.produced - next.consumed) || releases_offset(*point, next))
        return true;
    }
    return false;
  }

  double mean_share() const { return static_cast<double>(consumers_per_replica_) / consumers_; }

  // The first commit may include earlier work. While the group keeps up, each replica consumes its share of the
  // messages. Otherwise only the mean is certain.
  double shown_since(const Point& from) const {
    const double rate = (now_.consumed - from.consumed) / (now_.at_s - from.at_s + scales_.commit + kReadingAgeSeconds);
    return rate * (evidence_.is_calm ? busiest_share_ : mean_share());
  }

  void measure_window(const Point& from, bool is_shortest) {
    Progress all, worst;
    bool any_stalled = false;
    for (size_t i = 0; i < flow_.partitions.size(); ++i) {
      const PartitionFlow& partition = flow_.partitions[i];
      all.add(from, now_, i, partition);
      any_stalled = any_stalled || (partition.stalled && !partition.blocked);
      if (partition.behind && !partition.stalled && partition.wait_s >= worst_wait_s_ / 2 &&
          never_ran_dry(from, now_, i))
        worst.add(from, now_, i, partition);
    }
    const double span_s = now_.at_s - from.at_s;
    if (is_shortest) {
      evidence_.load = all.rate * busiest_share_;
      evidence_.falls_behind = 2 * flow_.partitions_behind >= all.partitions && all.produced > all.consumed;
    }
    if (from.at_s < settled_s_) return;
    const double mean = all.rate * mean_share();
    if (is_saturated(flow_) && nearly_all_busy(from)) {
      evidence_.saturated = all.rate;
      add_measurement(all, span_s, mean);
    }
    if (worst.share <= 0) return;
    const double capacity = worst.rate / worst.share * busiest_share_;
    // A consumer that serves its partitions in turn starves some of them at any time.
    add_measurement(worst, span_s, any_stalled || !is_most(worst) ? std::max(capacity, mean) : capacity);
  }

  bool is_most(const Progress& progress) const {
    return 2 * progress.partitions >= static_cast<double>(flow_.partitions.size());
  }

  void add_measurement(const Progress& progress, double span_s, double capacity) {
    if (progress.consumed <= 0 || !shows_capacity(progress)) return;
    if (is_constant(progress)) capacity = std::max(capacity, configured_ / 2);
    const double commit_error_s = std::min(scales_.commit, now_.at_s - (&now_ - 1)->at_s) / 4;
    const double error =
        (is_most(progress) ? kChanceOfMost : kChanceOfFew) / std::sqrt(progress.consumed) + commit_error_s / span_s;
    const ThroughputEvidence::Measurement measured{capacity, capacity * (1 + error), is_most(progress)};
    if (!evidence_.worst || measured.at_most < evidence_.worst->at_most) evidence_.worst = measured;
  }

  bool nearly_all_busy(const Point& from) const {
    double busy = 0;
    for (size_t i = 0; i < flow_.partitions.size(); ++i) busy += never_ran_dry(from, now_, i) ? 1 : 0;
    return busy >= kSaturatedShare * static_cast<double>(flow_.partitions.size());
  }

  // Slow messages that are processed concurrently also leave a lag, but a constant one.
  static bool is_constant(const Progress& progress) {
    const double size = std::min(progress.lag, progress.consumed);
    return std::abs(progress.produced - progress.consumed) < size / 20 + std::sqrt(size);
  }

  bool shows_capacity(const Progress& worst) const {
    if (is_constant(worst) && worst.wait_s < scales_.deadline()) return false;
    if (is_most(worst)) return true;
    // A few partitions can be behind by bad luck, so they count only if they are about to miss the target.
    const double wait_growth = worst.produced > 0 ? std::max(0.0, 1 - worst.consumed / worst.produced) : 1;
    return worst.consumed >= kMessagesOfFewMin && worst.wait_s + wait_growth * kReactionSeconds > scales_.target;
  }

  TimeScales scales_;
  const OffsetHistory& history_;
  const Flow& flow_;
  const Point& now_;
  int32_t consumers_;
  int32_t consumers_per_replica_;
  double configured_;
  double changed_s_;
  double settled_s_;
  double busiest_share_ = 0;  // of the arrivals, for one replica
  double worst_wait_s_ = 0;
  ThroughputEvidence evidence_;
};

}  // namespace

bool is_saturated(const Flow& flow) {
  return flow.partitions_behind >= kSaturatedShare * static_cast<double>(flow.partitions.size());
}

ThroughputEvidence measure_throughput(const DelayOptions& options, const OffsetHistory& history, const Flow& flow) {
  return ThroughputMeter(options, history, flow).measure();
}

}  // namespace gantry::scaling

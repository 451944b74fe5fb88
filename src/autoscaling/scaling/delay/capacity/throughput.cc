#include "scaling/delay/capacity/throughput.h"

#include <algorithm>
#include <cmath>

#include "scaling/delay/capacity/failed_trial.h"
#include "scaling/delay/evidence/slot_sums.h"

namespace gantry::scaling {
namespace {

using Point = OffsetHistory::Point;

constexpr double kReadingAgeSeconds = 2;  // readings come from a cache
constexpr double kMeasuredMessagesMin = 20;
constexpr double kSaturatedShare = 0.9;   // of the work
constexpr double kFirstSignShare = 0.3;   // the same
constexpr double kFirstSignSeconds = 10;  // twice the commit interval of Java's and librdkafka's consumers
constexpr double kBurstFactor = 2;
constexpr double kSeldomShare = 0.25;

// What happened in some partitions during a window.
struct Progress {
  double share = 0;
  double produced = 0;  // these three without weights, because chance depends on the count
  double consumed = 0;
  double lag = 0;
  double rate = 0;
  double wait_s = 0;

  void add(const Point& from, const Point& to, size_t index, const PartitionFlow& partition) {
    const OffsetHistory::Offsets &first = from.partitions[index], &last = to.partitions[index];
    share += partition.share;
    produced += last.produced - first.produced;
    consumed += std::max(0.0, last.consumed - first.consumed);
    lag += last.produced - last.consumed;
    rate += OffsetHistory::consume_rate(from, to, index) * partition.weight;
    wait_s = std::max(wait_s, partition.wait_s);
  }

  bool is_most() const { return share >= 0.5 - 1e-9; }

  // Slow messages that are handled concurrently also leave a lag, but a constant one.
  bool has_constant_lag() const {
    const double size = std::min(lag, consumed);
    return std::abs(produced - consumed) < size / 20 + std::sqrt(size);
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
      : scales_(flow.scales),
        history_(history),
        flow_(flow),
        now_(history.now()),
        consumers_(flow.shared ? flow.size.workers : std::min(flow.size.workers, flow.slots)),
        consumers_per_replica_(options.consumers_per_replica),
        configured_(options.replica_capacity.value_or(0)),
        changed_s_(static_cast<double>(flow.size.changed_ms) / 1'000) {}

  ThroughputEvidence measure() {
    evidence_.keeps_up = flow_.partitions_behind == 0 && flow_.waits_known && !flow_.interruption.lasts;
    evidence_.arrival_rate = flow_.average_rate;
    evidence_.is_replacing = flow_.size.is_replacing;
    evidence_.has_new_pods = flow_.size.has_new_pods;
    evidence_.can_shrink = flow_.size.joined > 1;
    evidence_.replicas = flow_.size.joined;
    evidence_.is_fragile = flow_.single_step.has_value();
    if (flow_.single_step && flow_.single_step->need == SingleStep::Need::falling_behind)
      evidence_.outgrown = flow_.single_step->proven.at_least;
    // Until the members' caches are full, offsets that move on delivery show only the arrivals.
    if (consumers_ == 0 || (!flow_.waits_known && flow_.partitions_behind == 0)) return evidence_;
    busiest_share_ = SlotSums(flow_, &PartitionFlow::share).busiest(consumers_) * consumers_per_replica_;
    for (const PartitionFlow& partition : flow_.partitions) {
      if (is_steady(partition)) worst_wait_s_ = std::max(worst_wait_s_, partition.wait_s);
    }
    evidence_.load = flow_.average_rate * busiest_share_;
    evidence_.starts_to_wait = flow_.steps_wait && starts_to_wait();
    // A short window reacts quickly, and a long one sees a small difference.
    for (const double windows : {0.5, 1.0, 2.0, 6.0}) {
      const Point* from = history_.before(now_, windows * scales_.throughput_window());
      if (from == nullptr || from->at_s < changed_s_) break;
      // While the group is behind, an older window may show a speed that it has lost.
      if (windows <= 1 || evidence_.keeps_up) evidence_.at_least = std::max(evidence_.at_least, shown_since(*from));
      if (windows >= 1 && from->at_s >= flow_.interruption.until_s) measure_window(*from, windows == 1);
    }
    return evidence_;
  }

 private:
  bool is_steady(const PartitionFlow& partition) const { return partition.steady_s > scales_.throughput_window(); }
  double mean_share() const { return static_cast<double>(consumers_per_replica_) / consumers_; }

  // Whether the members seldom left a record uncommitted for kFirstSignSeconds, before they last changed. The trigger
  // may only assume a longer interval, and the measured one grows with the polls of a backlog.
  bool used_to_commit_often() const {
    double with_lag = 0, uncommitted = 0;
    for (const Point* point = &history_.points().front(); point != &now_ && (point + 1)->at_s < changed_s_; ++point) {
      for (size_t i = 0; i < point->partitions.size(); ++i) {
        with_lag += point->partitions[i].produced > point->partitions[i].consumed ? 1 : 0;
        uncommitted += (point + 1)->partitions[i].idle_s >= kFirstSignSeconds ? 1 : 0;
      }
    }
    return uncommitted < kSeldomShare * with_lag;
  }

  // Whether a good part of the work has missed a commit, and its lag grows although the group consumes.
  bool starts_to_wait() const {
    const double wait_s = std::max(kFirstSignSeconds, used_to_commit_often() ? 0 : 2 * scales_.commit);
    const Point* from = history_.before(now_, wait_s);
    if (from == nullptr || from->at_s < flow_.undisturbed_since_s()) return false;
    Progress waiting, all;
    for (size_t i = 0; i < flow_.partitions.size(); ++i) {
      const PartitionFlow& one = flow_.partitions[i];
      all.add(*from, now_, i, one);
      if (one.hold == Hold::none && history_.age_at(i, now_.partitions[i].consumed) > wait_s)
        waiting.add(*from, now_, i, one);
    }
    // A burst makes records wait at any size, so it says nothing about a trial.
    if (all.produced > kBurstFactor * flow_.average_rate * (now_.at_s - from->at_s) + kMeasuredMessagesMin)
      return false;
    return waiting.share >= kFirstSignShare && all.consumed > 0 && waiting.produced > waiting.consumed;
  }

  // Whether one step removed far more backlog than the group handles or receives, as an offset reset does.
  bool skips_backlog(const Point& from) const {
    if (flow_.capacity.best.at_least <= 0) return false;
    // The best throughput may be from a time with almost no load.
    const double rate = std::max(flow_.capacity.best.at_least / mean_share(), flow_.average_rate);
    for (const Point* point = &from; point != &now_; ++point) {
      double removed = 0;
      for (size_t i = 0; i < flow_.partitions.size(); ++i) {
        const OffsetHistory::Offsets &first = point->partitions[i], &next = (point + 1)->partitions[i];
        removed += (first.produced - first.consumed - (next.produced - next.consumed)) * flow_.partitions[i].weight;
      }
      if (removed > 4 * rate * ((point + 1)->at_s - point->at_s + scales_.commit)) return true;
    }
    return false;
  }

  // A serial poller commits after a whole poll, so a commit also covers the work from before the window.
  double lead_s(const Point& from) const {
    double longest_s = 0;
    for (size_t i = 0; flow_.steps_wait && i < flow_.partitions.size(); ++i) {
      if (now_.partitions[i].consumed > from.partitions[i].consumed)
        longest_s = std::max<double>(longest_s, from.partitions[i].idle_s);
    }
    return std::max(0.0, longest_s - scales_.commit);
  }

  // An offset also jumps when a slow message ends. So only the window's own arrivals can show
  // more than the best throughput so far.
  double shown_since(const Point& from) const {
    if (skips_backlog(from)) return 0;
    double consumed = 0, arrivals = 0;
    for (size_t i = 0; i < flow_.partitions.size(); ++i) {
      const OffsetHistory::Offsets &first = from.partitions[i], &last = now_.partitions[i];
      const double moved = std::max(0.0, last.consumed - first.consumed);
      const double own = std::min(moved, last.produced - first.produced);
      consumed += (is_steady(flow_.partitions[i]) ? moved : own) * flow_.partitions[i].weight;
      arrivals += own * flow_.partitions[i].weight;
    }
    // While the group keeps up, each replica consumes its share of the messages. Otherwise only the mean is certain.
    const double per_replica = (evidence_.keeps_up ? busiest_share_ : mean_share()) /
                               (now_.at_s - from.at_s + lead_s(from) + scales_.commit + kReadingAgeSeconds);
    return std::max(arrivals * per_replica, std::min(consumed * per_replica, flow_.capacity.best.at_least));
  }

  void measure_window(const Point& from, bool is_shortest) {
    Progress all, worst;
    double busy_share = 0;
    for (size_t i = 0; i < flow_.partitions.size(); ++i) {
      const PartitionFlow& partition = flow_.partitions[i];
      all.add(from, now_, i, partition);
      if (!partition.behind || !never_ran_dry(from, now_, i)) continue;
      busy_share += partition.share;
      if (partition.steady_s > now_.at_s - from.at_s && partition.wait_s >= worst_wait_s_ / 2)
        worst.add(from, now_, i, partition);
    }
    if (is_shortest) {
      evidence_.falls_behind = flow_.is_mostly_behind() && all.produced > all.consumed;
      evidence_.recent = all.rate * busiest_share_;
    }
    if (from.at_s < changed_s_ + scales_.pause) return;
    const double mean = all.rate * mean_share();
    if (busy_share >= kSaturatedShare) add_measurement(all, from, mean);
    // Several slow messages in a row can keep a few partitions behind for a while.
    if (worst.share <= 0 || (!worst.is_most() && now_.at_s - from.at_s < flow_.chance_age_s())) return;
    // A consumer that serves its partitions in turn starves some of them at any time, and rushes through others. The
    // whole group bounds the result: while its lag grows, the busiest replica consumes at most its share.
    const double rate =
        all.produced > all.consumed ? std::min(worst.rate / worst.share, all.rate) : worst.rate / worst.share;
    add_measurement(worst, from, std::max(rate * busiest_share_, mean));
  }

  void add_measurement(const Progress& progress, const Point& from, double capacity) {
    if (progress.consumed <= 0 || capacity <= 0 || !shows_capacity(progress)) return;
    if (progress.has_constant_lag()) capacity = std::max(capacity, configured_ / 2);
    const double chance = 2 / std::sqrt(progress.consumed);
    // Messages that are handled, but not yet committed, are missing from the window.
    const double error_s = 2 * flow_.usual_age_s + lead_s(from) + (returns_from_trial(flow_) ? worst_wait_s_ : 0);
    const double uncommitted = error_s *
                               std::max(capacity, flow_.capacity.rate.value_or(flow_.capacity.best.at_least)) /
                               (now_.at_s - from.at_s);
    const ThroughputEvidence::Measurement measured{capacity, capacity * (1 + chance) + uncommitted, progress.is_most()};
    if (!evidence_.worst || measured.at_most < evidence_.worst->at_most) evidence_.worst = measured;
  }

  // As while the broker or the consumers are unavailable.
  bool has_stopped() const {
    return std::ranges::none_of(flow_.partitions, [](const PartitionFlow& one) { return one.consume_rate > 0; });
  }

  bool shows_capacity(const Progress& worst) const {
    // With no more messages than consumers, none of them waits for another to be handled.
    if (has_stopped() || worst.lag <= consumers_ * worst.share) return false;
    if (worst.has_constant_lag() && worst.wait_s < scales_.deadline()) return false;
    if (worst.is_most()) return true;
    // A few partitions can be behind by bad luck, so they count only if they are about to miss the target.
    const double wait_growth = worst.produced > 0 ? std::max(0.0, 1 - worst.consumed / worst.produced) : 1;
    return worst.consumed >= kMeasuredMessagesMin && worst.wait_s + wait_growth * scales_.reaction() > scales_.target;
  }

  const TimeScales& scales_;
  const OffsetHistory& history_;
  const Flow& flow_;
  const Point& now_;
  int32_t consumers_;
  int32_t consumers_per_replica_;
  double configured_;
  double changed_s_;
  double busiest_share_ = 0;  // of the work, for one replica
  double worst_wait_s_ = 0;
  ThroughputEvidence evidence_;
};

}  // namespace

ThroughputEvidence measure_throughput(const DelayOptions& options, const OffsetHistory& history, const Flow& flow) {
  return ThroughputMeter(options, history, flow).measure();
}

}  // namespace gantry::scaling

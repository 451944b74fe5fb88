#include "scaling/delay/size/sizing.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/words.h"
#include "scaling/delay/evidence/slot_sums.h"
#include "scaling/delay/summary.h"
#include "scaling/delay/time_scales.h"

namespace gantry::scaling {
namespace {

constexpr double kScaleInReserve = 1.2;    // so that a scale-in is not undone by the next small rise
constexpr double kCatchUpFactorMax = 1.5;  // times backlog / target, for messages that cannot all meet their deadlines
constexpr double kBusyRate = 4;            // A replica that handles fewer messages a second is likely to be idle.
constexpr double kSerialBusyRate = 1;      // the same without a thread pool
constexpr double kBusyPartitions = 0.3;    // for each replica, with a record that is older than a commit interval
constexpr double kQuickRate = 67;          // A replica this fast finishes its polls and a rebalance within seconds.
constexpr int64_t kTrialAfterMs = 60'000;  // without a change of the members
constexpr int64_t kMeasuredAfterMs = 75'000;
constexpr double kLargeStep = 1.5;
constexpr double kNearlyEnough = 0.85;
constexpr double kHotBacklogShare = 0.9;
constexpr double kWorthwhileRelief = 0.25;
// Arrivals last, unlike a backlog, so a slot whose arrivals nearly fill a consumer may share it with less.
constexpr double kNearlyAloneFactor = 1.1;
constexpr const char* kUrgentReason = "messages are about to be late, and the capacity of one is not known yet";

std::string basis_text(const Flow& flow) {
  const Capacity& capacity = flow.capacity;
  switch (capacity.basis) {
    case Capacity::Basis::configured: return "replicaCapacity";
    case Capacity::Basis::reported:
      return flow.is_timed_by_commits ? "timed by their commits" : "reported by the consumers";
    case Capacity::Basis::measured: return "measured";
    case Capacity::Basis::recovering: return "recovering towards " + rate_text(capacity.best.at_least);
    case Capacity::Basis::exploring: return "a trial; " + rate_text(capacity.best.at_least) + " was seen";
    default: return "at least";
  }
}

// A throughput to provide: the group's arrivals at `rate`, and each second this part of its backlog.
struct Demand {
  double rate = 0;
  double backlog_part = 0;

  Demand operator*(double factor) const { return {rate * factor, backlog_part * factor}; }
};

// One decision. Each rule adds its arithmetic to the result's lines.
class GroupSizer {
 public:
  GroupSizer(const DelayOptions& options, const FlowSample& sample, const Flow& flow, int32_t current)
      : options_(options),
        scales_(flow.scales),
        sample_(sample),
        flow_(flow),
        current_(current),
        replica_rate_(flow.capacity.rate.value_or(flow.capacity.best.at_least)),
        shares_(flow, &PartitionFlow::share),
        backlogs_(flow, [](const PartitionFlow& one) { return one.backlog * one.weight; }) {}

  Sizing decide(int32_t by_threshold) && {
    std::optional<int32_t> wanted;
    if (options_.target_s) wanted = size_for_target(by_threshold);
    const int32_t proposed = wanted.value_or(by_threshold);
    if (const auto size = size_in_one_step(proposed)) {
      wanted = beyond_tolerance(*size);
    } else if (current_ > 0 && is_held(proposed)) {
      wanted = current_;
      result_.reason = sample_.warming_up.empty() ? "more would not help yet" : "new members are warming up";
    } else if (wanted && current_ > 0 && proposed > current_) {
      wanted = beyond_tolerance(proposed);
    }
    result_.replicas = wanted;
    return std::move(result_);
  }

 private:
  template <class... Args>
  void say(fmt::format_string<Args...> text, Args&&... args) {
    result_.lines.push_back(fmt::format(text, std::forward<Args>(args)...));
  }

  double total(Demand demand) const { return demand.rate + flow_.backlog * demand.backlog_part; }
  double consumer_capacity() const { return replica_rate_ / options_.consumers_per_replica; }
  int32_t consumers_of(int32_t replicas) const {
    return static_cast<int32_t>(
        std::min<int64_t>(int64_t{replicas} * options_.consumers_per_replica, kSizedReplicasMax));
  }

  // The fewest replicas, from `least` on, of which each consumer keeps up or cannot be relieved. With uneven
  // partitions, one more replica can be worse. `load_of` returns the load of a partition.
  template <class Function>
  int32_t replicas_for_load(int32_t least, Function load_of) const {
    const SlotSums loads(flow_, load_of);
    const double capacity = consumer_capacity() * (1 + 1e-9);
    const int32_t even = std::max(1, round_up_replicas(loads.total() / capacity));
    if (flow_.shared) return std::max(least, most_partitions(even, options_.consumers_per_replica));
    // A slot keeps at most one consumer busy.
    const int32_t busy = std::max(1, round_up_replicas(loads.total_up_to(capacity) / capacity));
    int32_t replicas = std::max(least, most_partitions(busy, options_.consumers_per_replica));
    // Beside a huge backlog any load looks small, but the partitions that share its consumer would wait with it.
    const SlotSums arrivals(flow_, [&](const PartitionFlow& one) {
      const double load = load_of(one);
      return load > capacity ? capacity * (1 + 1e-6) : std::min(load, flow_.average_rate * one.share);
    });
    const auto needs_more = [&](int32_t consumers) {
      return loads.needs_more_than(consumers, capacity) ||
             arrivals.needs_more_than(consumers, capacity, kNearlyAloneFactor);
    };
    while (consumers_of(replicas) < flow_.slots && needs_more(consumers_of(replicas))) ++replicas;
    if (consumers_of(replicas) < flow_.slots) return replicas;
    const int32_t all = flow_.slots + sample_.extra_tasks;
    const int32_t consumers = sample_.mixes_tasks && flow_.slots > 1 ? all : std::clamp(even, flow_.slots, all);
    return std::max(least, most_partitions(consumers, options_.consumers_per_replica));
  }

  int32_t replicas_for(Demand demand, int32_t least = 1) const {
    return replicas_for_load(least, [&](const PartitionFlow& one) {
      return demand.rate * one.share + demand.backlog_part * one.backlog * one.weight;
    });
  }

  // The replicas that consume each waiting message by its deadline, but at most `part_max` of the backlog a second.
  int32_t replicas_for_deadlines(double part_max) const {
    if (flow_.backlog <= 0) return 1;
    return replicas_for_load(1, [&](const PartitionFlow& one) {
      return one.backlog <= 0 ? 0 : std::min(one.due_rate, one.backlog * part_max) * one.weight;
    });
  }

  // A long target leaves time to react to a rise, so it needs no margin.
  double margin() const { return flow_.margin * std::clamp((3 - scales_.target / scales_.reaction()) / 2, 0.0, 1.0); }

  // Keeps the wait within the budget until a later scale-out could take effect.
  Demand within_budget(double pause_s) const {
    const double horizon_s = scales_.reaction() + scales_.budget();
    const double arriving = (flow_.arrival_rate + margin()) * scales_.reaction() + flow_.arrival_rate * pause_s;
    return {arriving / horizon_s, 1 / horizon_s};
  }

  // Consumes within the target what will have piled up by the end of a rebalance.
  Demand clearing_after_pause() const {
    return {flow_.arrival_rate * (1 + (scales_.pause / scales_.target)), 1 / scales_.target};
  }

  int32_t catch_up_size() const { return replicas_for_deadlines(kCatchUpFactorMax / scales_.target); }

  // A change of size costs a pause, and the new size should last.
  int32_t new_size(double pause_s, int32_t least) const {
    const int32_t for_backlog = replicas_for(within_budget(pause_s), std::max(least, catch_up_size()));
    return replicas_for({flow_.average_rate, 0}, for_backlog);
  }

  // A scale-out under a backlog can pause for much longer, and that must not keep the group at its peak size.
  double scale_in_pause_s() const {
    if (!sample_.pause_s) return scales_.pause;
    return sample_.scale_in_pause_s.value_or(std::min(scales_.pause, scales_.budget()));
  }

  // Records rarely wait for a serial poller that is mostly idle, however slow it is. The measured commit interval would
  // hide the waits, because a busy member commits only after its polls.
  bool has_waiting_records() const {
    const auto waiting = std::ranges::count_if(
        flow_.partitions, [&](const PartitionFlow& one) { return one.oldest_s > options_.commit_interval_s; });
    return sample_.is_serial && !flow_.single_step && static_cast<double>(waiting) > kBusyPartitions * current_;
  }

  // A replica may be much slower than any estimate, so a step at most doubles the load that it has handled.
  int32_t smallest_trial() const {
    const double scale = replica_rate_ / std::max(flow_.capacity.best.at_least, 1e-9);
    const int32_t proven =
        std::min(std::max(current_, flow_.size.joined), replicas_for({std::max(flow_.average_rate, 1e-9) * scale, 0}));
    const double busy_rate = sample_.is_serial ? kSerialBusyRate : kBusyRate;
    const double best = flow_.capacity.best.at_least;
    const int32_t half = round_up_replicas(proven / 2.0);
    const bool is_quick =
        best >= kQuickRate * options_.consumers_per_replica && flow_.partitions_behind == 0 && sample_.is_serial;
    if (flow_.capacity.is_known() || (best < busy_rate && !has_waiting_records()) || is_quick)
      return std::min(current_, half);
    int32_t size = std::max(1, proven * 3 / 4);
    if (const double timed = flow_.timed.at_least; timed > 0)
      size = std::min(size, replicas_for({flow_.average_rate * kScaleInReserve * replica_rate_ / timed, 0}, half));
    return std::min(current_, size);
  }

  // Whether a message will be late by the time that a scale-out at the next reading takes effect.
  bool is_urgent() const {
    const double horizon_s = scales_.startup + TimeScales::kDecisionSeconds;
    return std::ranges::any_of(flow_.partitions, [&](const PartitionFlow& one) {
      const double growth = one.arrival_rate > 0 ? std::max(0.0, 1 - one.consume_rate / one.arrival_rate) : 1;
      return one.backlog > 0 && one.wait_s + growth * horizon_s > scales_.deadline();
    });
  }

  // A lagThreshold from a quiet hour is only a lower bound, and the replicas may have shown far more since.
  int32_t enough_for_lag() const {
    double lag = sample_.retries;
    for (size_t i = 0; i < flow_.partitions.size(); ++i) lag += sample_.partitions[i].lag * flow_.partitions[i].weight;
    return round_up_replicas(lag / (flow_.capacity.best.at_least * scales_.target / 2));
  }

  // A hand-over delays commits at any speed. Only a commit that leaves old messages behind shows too few replicas.
  bool has_left_messages() const {
    return std::ranges::any_of(flow_.partitions,
                               [](const PartitionFlow& one) { return one.behind && one.idle_s == 0; });
  }

  bool awaits_commits() const {
    const double settled_s = static_cast<double>(sample_.at_ms - flow_.size.changed_ms) / 1'000;
    const bool is_handing_over = flow_.interruption.cause == Interruption::Cause::departed_members ||
                                 (sample_.is_serial && sample_.incomplete.empty() && settled_s < scales_.commit_gap());
    return is_handing_over && !has_left_messages();
  }

  // Only a higher load can show the capacity. If it is too high, the backlog gives a measurement.
  int32_t size_without_capacity(int32_t by_threshold) {
    if ((flow_.interruption.lasts || by_threshold > current_) && awaits_commits()) {
      result_.reason = "the members have changed, and their next commits will show whether they keep up";
      say("keeping {}: {}", plural(current_, "replica"), result_.reason);
      return current_;
    }
    // A change of size would end the measurement, and the same trial would fail again and again. But the rebalances of
    // a rolling update allow no measurement, and lagThreshold can be far too high for slow members. A thread pool's
    // offsets are no such evidence, because they also trail behind its slow messages.
    const bool may_skip_measurement = sample_.is_serial && !flow_.single_step && !flow_.follows_scale_in;
    const bool is_overloaded = may_skip_measurement && is_urgent() && flow_.is_mostly_behind() && has_left_messages();
    const int32_t size_max = is_urgent() ? std::max(is_overloaded ? 2 * current_ : current_, by_threshold) : current_;
    if (!is_overloaded && flow_.average_known && sample_.at_ms - flow_.size.changed_ms >= kTrialAfterMs) {
      const int32_t size = std::max(flow_.is_mostly_behind() ? current_ : smallest_trial(),
                                    flow_.partitions_behind == 0 ? 1 : std::min(by_threshold, size_max));
      say("capacity is not measured yet, and a replica has handled {}: {} {}", rate_text(flow_.capacity.best.at_least),
          size > current_ ? "lagThreshold asks for" : "trying", plural(size, "replica"));
      if (size < current_) result_.reason = "the group keeps up, and only a trial with fewer can show their capacity";
      if (size > current_) result_.reason = kUrgentReason;
      return size;
    }
    // The HPA would stop at a size between this one and the trial's, and wait for another window there.
    if (flow_.single_step && size_max == current_) {
      say("capacity is not measured yet: keeping {} for a minute", plural(current_, "replica"));
      return current_;
    }
    // The capacity is only a lower bound, which would ask for too many replicas.
    const int32_t size = size_by_rates();
    if (size > size_max)
      say("capacity is not measured yet, so lagThreshold and the waits limit the size to {}", size_max);
    result_.reason = std::min(size, size_max) > current_ ? kUrgentReason : "";
    return std::min(size, size_max);
  }

  int32_t size_by_rates() {
    const Demand demand = within_budget(0);
    const int32_t for_budget = replicas_for(demand), for_deadlines = catch_up_size();
    say("(backlog of {:.0f} + {:.0f} s x ({} arriving + {} margin)) / ({:.0f} s + {:.0f} s of the target) = {} to "
        "consume",
        flow_.backlog, scales_.reaction(), rate_text(flow_.arrival_rate), rate_text(margin()), scales_.reaction(),
        scales_.budget(), rate_text(total(demand)));
    say("{} / {} per replica ({}) = {:.1f}: needs {}{}", rate_text(total(demand)), rate_text(replica_rate_),
        basis_text(flow_), total(demand) / replica_rate_, plural(for_budget, "replica"),
        flow_.shared ? "" : " for " + plural(flow_.slots, "partition"));
    if (for_deadlines > for_budget)
      say("the deadlines of the waiting messages need {}", plural(for_deadlines, "replica"));
    if (options_.replica_capacity && flow_.capacity.basis == Capacity::Basis::measured)
      say("the replicas are slower than the replicaCapacity of {}", rate_text(*options_.replica_capacity));
    if (std::ranges::any_of(flow_.partitions, [](const auto& one) { return one.weight != 1; }))
      say("each topic's messages count by their reported handling time, on average {:.3g} times", flow_.mean_weight);
    if (!flow_.shared && shares_.busiest(flow_.slots) * flow_.slots > 1.5)
      say("the busiest partition receives {:.0f} % of the messages", shares_.busiest(flow_.slots) * 100);
    return current_ < replicas_for(demand, std::max(current_, for_deadlines)) ? scale_out() : scale_in();
  }

  int32_t scale_out() {
    int32_t size = new_size(scales_.pause, current_ + 1);
    if (flow_.steps_wait) size = replicas_for({flow_.arrival_rate, 0}, size);
    if (scales_.rebalances_slowly()) size = replicas_for(clearing_after_pause(), size);
    // With few partitions, the next useful size can be twice as large, and the capacity may be measured too low.
    if (size >= kLargeStep * current_ && current_ > 2 && sample_.at_ms - flow_.size.changed_ms < kMeasuredAfterMs &&
        replicas_for(within_budget(0) * kNearlyEnough, current_) == current_ &&
        std::ranges::max(flow_.partitions, {}, &PartitionFlow::wait_s).wait_s < scales_.deadline()) {
      say("keeping {}, which are nearly enough, until they have been measured", plural(current_, "replica"));
      result_.reason = "they are nearly enough, and are still being measured";
      return current_;
    }
    if (size > replicas_for({flow_.arrival_rate + margin(), 0}) && flow_.backlog >= flow_.mean_weight) {
      result_.reason = fmt::format("a backlog of {} must be consumed in time, while more messages arrive at {}",
                                   grouped(std::llround(std::min(flow_.backlog / flow_.mean_weight, 1e18))),
                                   rate_text(flow_.arrival_rate / flow_.mean_weight));
    }
    say("sizing for {}, to cover a rebalance and the average of {}", plural(size, "replica"),
        rate_text(flow_.average_rate));
    return size;
  }

  // A scale-in must leave a reserve, and the waiting messages must still meet their deadlines.
  int32_t scale_in() {
    if (!flow_.average_known && flow_.arrived > 0) {
      say("keeping {} until arrivals have been measured for a minute", plural(current_, "replica"));
      return current_;
    }
    const int32_t with_reserve = new_size(scale_in_pause_s(), replicas_for(within_budget(0) * kScaleInReserve));
    const int32_t for_deadlines = replicas_for_deadlines(std::numeric_limits<double>::infinity());
    const int32_t needed = std::min(current_, std::max(with_reserve, for_deadlines));
    const int32_t size = std::min(current_, replicas_for({flow_.average_rate, 0}, std::max(needed, smallest_trial())));
    if (size > needed) {
      say("sizing for {}: a step at most doubles the load that a replica has handled", plural(size, "replica"));
    } else if (size < current_) {
      say("sizing for {}, to cover a rebalance and the average of {}", plural(size, "replica"),
          rate_text(flow_.average_rate));
    } else if (with_reserve < current_) {
      say("keeping {} until the oldest messages are consumed", plural(current_, "replica"));
    } else {
      say("keeping {}: fewer would not cover the average of {} and a reserve of 20 %", plural(current_, "replica"),
          rate_text(flow_.average_rate));
    }
    return size;
  }

  // A backlog within the budget is normal, so the threshold would overreact to it after each restart of the scaler.
  int32_t size_without_rates() {
    const Demand lag_in_time{0, 1 / (scales_.target + scales_.commit)};
    const int32_t size = flow_.capacity.is_known() ? std::max(current_, replicas_for(lag_in_time)) : current_;
    say("the arrival rate is not measured yet: {} {}", size > current_ ? "the backlog alone needs" : "staying at",
        plural(size, "replica"));
    return size;
  }

  std::optional<int32_t> size_for_target(int32_t by_threshold) {
    if (flow_.works_in_batches)
      say("the busy share is not used: it does not follow the load, as with consumers that work in batches");
    if (flow_.rates_known && flow_.capacity.is_known()) return size_by_rates();
    if (!flow_.size.replicas) {
      say("the group's members are unknown, so capacity cannot be measured: using lagThreshold; set replicaCapacity");
      return std::nullopt;
    }
    if (flow_.rates_known && flow_.arrived == 0 && flow_.backlog == 0) {
      say("no arrivals and no backlog");
      return std::nullopt;
    }
    if (!flow_.rates_known && flow_.rates_expected && current_ > 0) return size_without_rates();
    if (!flow_.rates_known || replica_rate_ <= 0 || current_ == 0) {
      say("{} is not measured yet: using lagThreshold, without going below the current {}",
          flow_.rates_known ? "capacity" : "the arrival rate", plural(current_, "replica"));
      return by_threshold > current_ ? std::nullopt : std::optional(current_);
    }
    return size_without_capacity(std::min(by_threshold, enough_for_lag()));
  }

  // Empty unless the group must grow now, and can do so only once.
  std::optional<int32_t> size_in_one_step(int32_t proposed) {
    if (!flow_.single_step || current_ == 0 || !sample_.warming_up.empty() || replica_rate_ <= 0) return std::nullopt;
    const SingleStep& step = *flow_.single_step;
    const bool is_needed = step.need != SingleStep::Need::none;
    if (!is_needed && (proposed <= current_ || !step.is_overdue)) return std::nullopt;
    // A capacity that is only a lower bound includes a reserve.
    const double reserve =
        flow_.capacity.is_known() || step.need == SingleStep::Need::falling_behind ? kScaleInReserve : 1;
    // replicas_for() divides by the estimated capacity, which may be a trial.
    const double rate = step.arrival_rate * reserve * replica_rate_ / step.proven.at_least;
    const int32_t largest = most_partitions(flow_.slots, options_.consumers_per_replica);
    const int32_t for_arrivals =
        std::min({largest, step.replicas_max.value_or(largest), replicas_for({rate, 0}, current_)});
    // Members that can work off their backlog are better left alone.
    if (for_arrivals <= current_) return std::nullopt;
    result_.reason =
        step.need == SingleStep::Need::arrivals_rose
            ? fmt::format("arrivals are rising to about {}, and this group must grow before it has a backlog",
                          rate_text(step.arrival_rate))
            : "the group is falling behind, and a later rebalance would time out";
    if (step.is_overdue) {
      say("asking for all {}: the members hold so much work that a further rebalance would time out",
          plural(largest, "replica"));
      return std::max(largest, proposed);
    }
    const int32_t size = std::max(for_arrivals, proposed);
    say("{} expected / {} per replica (proven): growing to {} at once, before a backlog makes rebalances time out",
        rate_text(step.arrival_rate), rate_text(step.proven.at_least), plural(size, "replica"));
    return size;
  }

  int32_t beyond_tolerance(int32_t proposed) {
    const int32_t running = flow_.size.replicas.value_or(current_);
    const int32_t least = static_cast<int32_t>(running * (1 + kDefaultHpaTolerance) + 1e-9) + 1;
    if (proposed >= least || proposed <= running) return proposed;
    say("asking for {} instead of {}: the HPA ignores a change of up to 10 %", least, proposed);
    return least;
  }

  bool is_held(int32_t proposed) {
    if (options_.target_s && !sample_.warming_up.empty()) {
      say("keeping {}: {}", plural(current_, "replica"), sample_.warming_up);
      return true;
    }
    // Members do not commit during a rebalance, so the lag is too high, and more of them would start it again.
    if (options_.target_s && sample_.is_rebalancing && proposed > current_) {
      say("keeping {} until the group has rebalanced", plural(current_, "replica"));
      return true;
    }
    return proposed > current_ && (options_.rebalance_cost_s || (options_.target_s && sample_.pause_s > 0)) &&
           (has_hot_partition(proposed) || pause_costs_more(proposed));
  }

  bool has_hot_partition(int32_t proposed) {
    if (flow_.shared || flow_.slots == 1 || flow_.backlog <= 0) return false;
    const PartitionFlow& hot =
        *std::ranges::max_element(flow_.partitions, {}, [](const auto& one) { return one.backlog * one.weight; });
    if (hot.backlog < kHotBacklogShare * flow_.backlog) return false;
    if (flow_.rates_known && (!hot.behind || flow_.partitions_behind > 1)) return false;
    // A scale-out does help if it takes other busy partitions away from the hot partition's replica.
    const int32_t moved =
        most_partitions(flow_.slots, consumers_of(current_)) - most_partitions(flow_.slots, consumers_of(proposed));
    const double relief = moved * (flow_.arrival_rate - hot.arrival_rate) / (flow_.slots - 1);
    if (hot.consume_rate > 0 && relief > kWorthwhileRelief * hot.consume_rate) return false;
    say("scale-out to {} declined: {:.0f} of {:.0f} waiting messages are in one partition, which only one replica "
        "reads",
        proposed, hot.backlog, flow_.backlog);
    return true;
  }

  // How long the busiest consumer takes to catch up, after a pause. Infinite if it never does.
  double draining_time_s(int32_t replicas, double pause_s) const {
    const double rate = flow_.arrival_rate * shares_.busiest(consumers_of(replicas));
    const double spare_rate = consumer_capacity() - rate;
    return spare_rate > 0 ? (backlogs_.busiest(consumers_of(replicas)) + rate * pause_s) / spare_rate
                          : std::numeric_limits<double>::infinity();
  }

  bool pause_costs_more(int32_t proposed) {
    if (!flow_.rates_known || !flow_.capacity.is_known()) return false;
    const double staying_s = draining_time_s(current_, 0);
    if (std::isinf(staying_s)) return false;
    const double draining_s = draining_time_s(proposed, scales_.pause);
    const bool declined = staying_s <= scales_.pause + draining_s;
    say("scale-out to {} {}: the backlog clears in {:.0f} s with {}, or in a {:.3g} s pause + {:.0f} s with {}",
        proposed, declined ? "declined" : "pays off", staying_s, plural(current_, "replica"), scales_.pause, draining_s,
        proposed);
    return declined;
  }

  const DelayOptions& options_;
  const TimeScales& scales_;
  const FlowSample& sample_;
  const Flow& flow_;
  int32_t current_;
  // With a lower bound in place of the capacity, replicas_for() gives a size that is enough, and not one that is needed.
  double replica_rate_;
  SlotSums shares_;
  SlotSums backlogs_;
  Sizing result_;
};

}  // namespace

int32_t round_up_replicas(double replicas) {
  return static_cast<int32_t>(std::clamp<double>(std::ceil(replicas - 1e-9), 0, kSizedReplicasMax));
}

Sizing size_group(const DelayOptions& options, const FlowSample& sample, const Flow& flow, int32_t current,
                  int32_t by_threshold) {
  return GroupSizer(options, sample, flow, current).decide(by_threshold);
}

}  // namespace gantry::scaling

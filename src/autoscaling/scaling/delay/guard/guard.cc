#include "scaling/delay/guard/guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <tuple>
#include <utility>

#include "base/words.h"
#include "scaling/delay/capacity/failed_trial.h"
#include "scaling/delay/summary.h"

namespace gantry::scaling {
namespace {

// A guard in an incident changes its phase within a probe interval and this time, so an older record was abandoned.
constexpr double kRecordKeptSeconds = 1'800;
constexpr int64_t kProofRewrittenMs = 21'600'000;  // A stored record is removed after a day.
constexpr double kProofChange = 1.25;
constexpr double kTrialKeptSeconds = 900;
constexpr double kSameArrivals = 1.15;
constexpr double kProvenReserve = 1.5;  // for uneven partitions, and the backlog of the trial
constexpr double kSameSpeed = 0.8;

void change(Sizing& sizing, int32_t replicas, std::string line, std::string reason) {
  sizing.replicas = replicas;
  sizing.kind = ScaleInWindow::Kind::unplanned;
  sizing.lines.push_back(std::move(line));
  sizing.reason = std::move(reason);
}

void hold_back(const Bottleneck& found, const Flow& flow, int32_t current, int32_t proposed, Sizing& sizing) {
  const int32_t size = found.replicas_max;
  const std::string instead = fmt::format("{} instead of {}", size, proposed);
  if (!found.tried) {
    return change(sizing, size, fmt::format("asking for {}, until this step has raised the throughput", instead),
                  "the group needs more, and each step must first raise the throughput");
  }
  sizing.limited_by = MissCause::bottleneck;
  if (flow.has_idle_threads) sizing.lines.emplace_back(kDeliveryLimit);
  sizing.lines.push_back(
      fmt::format("bottleneck outside the consumers: {} consumed only {}, so more than {} do not help",
                  plural(found.tried->replicas, "replica"), rate_text(found.tried->rate), found.useful_replicas));
  if (size > found.useful_replicas) {
    return change(sizing, size, fmt::format("probing with {}, to see whether the bottleneck is gone", instead),
                  "it is checking whether a bottleneck is gone");
  }
  change(sizing, size,
         fmt::format("asking for {}; the next probe with more replicas is in {:.0f} s", instead, found.probe_in_s),
         size > current ? "the bottleneck now lets enough through to keep them busy"
                        : "more did not raise the throughput");
}

// Why the group must not shrink now, or nothing.
std::string reason_to_keep(const DelayOptions& options, const FlowSample& sample, const Flow& flow) {
  if (has_late_message(flow)) return "a message is late";
  if (flow.interruption.cause == Interruption::Cause::open_transaction) return "a transaction holds records back";
  if (!flow.waits_known && sample.incomplete.empty() && !options.replica_capacity)
    return "the wait is unknown, so fewer cannot be tried; set replicaCapacity";
  return {};
}

void suggest_maximum(const SuggestedMaximum& suggested, const FlowSample& sample, Sizing& sizing) {
  if (sample.workload && sample.workload->max.value_or(kSizedReplicasMax) <= suggested.replicas) return;
  const double minutes = (static_cast<double>(sample.at_ms) / 1'000 - suggested.at_s) / TimeScales::kMinute;
  sizing.lines.insert(
      sizing.lines.begin(),
      fmt::format("advice: {:.0f} min ago, the group had grown beyond a bottleneck; maxReplicaCount: {} would have "
                  "prevented that, so set it if your usual peaks need no more",
                  minutes, suggested.replicas));
}

// Whether a group may need more than its size before a scale-in, at which `earlier_rate` arrived. After a failed trial,
// chance must not decide that, because one more rebalance would only add to the backlog.
bool has_changed_since_scale_in(const Flow& flow, double earlier_rate) {
  if (flow.capacity.rate && *flow.capacity.rate < kSameSpeed * flow.capacity.best.at_least) return true;
  if (!returns_from_trial(flow)) return flow.arrival_rate > kSameArrivals * earlier_rate || has_late_message(flow);
  const double chance = 3 * std::sqrt(earlier_rate / flow.scales.rate_window());
  return flow.arrival_rate > (kSameArrivals * earlier_rate) + chance ||
         std::ranges::any_of(flow.partitions, [&](const PartitionFlow& one) {
           return one.hold == Hold::none && one.oldest_s > 2 * flow.scales.target;
         });
}

BottleneckState shifted(BottleneckState state, double by_s) {
  state.since_s += by_s;
  state.resized_s += by_s;
  if (state.suggested) state.suggested->at_s += by_s;
  return state;
}

// The part of a state whose change is worth a write. Rates change at every reading, and sizes also without an incident.
auto outline_of(const BottleneckState& state) {
  const bool has_incident = state.phase > GuardPhase::free;
  return std::tuple(has_incident ? state.phase : GuardPhase::free, has_incident ? state.last->replicas : 0,
                    has_incident && state.base, state.suggested ? state.suggested->replicas : 0);
}

}  // namespace

void Guard::recall(const GuardRecord& record, Now now, ProvenRate& proven) {
  if (record.saved_unix_ms == recorded_.saved_unix_ms) return;
  const double now_s = static_cast<double>(now.at_ms) / 1'000;
  const double age_s = std::max(0.0, static_cast<double>(now.unix_ms - record.saved_unix_ms) / 1'000);
  const BottleneckState stored = shifted(record.state, now_s - age_s);
  BottleneckState state = bottleneck_.state();
  // The end of an incident says nothing about a new one, so a scaler that has just started stays careful.
  const bool is_relevant = stored.phase > GuardPhase::free || state.phase > GuardPhase::free;
  if (is_relevant && age_s <= options_.bottleneck_probe_s + kRecordKeptSeconds) {
    state = stored;
    readings_.set_unit_topic(record.unit_topic);
  }
  state.suggested = stored.suggested;
  bottleneck_.restore(state, now_s);
  if (record.proof.rate.at_least > 0) proven.restore({record.proof.rate, now_s - age_s + record.proof.at_s});
  recorded_ = {record.saved_unix_ms, readings_.unit_topic(), state, record.proof};
}

std::optional<GuardRecord> Guard::take_record(Now now, const Proof& proof) {
  const BottleneckState& state = bottleneck_.state();
  const auto [low, high] = std::minmax(proof.rate.at_least, recorded_.proof.rate.at_least);
  const bool is_proof_due =
      high > kProofChange * low || (high > 0 && now.unix_ms - recorded_.saved_unix_ms > kProofRewrittenMs);
  if (!state.last || (!is_proof_due && outline_of(state) == outline_of(recorded_.state))) return std::nullopt;
  const double now_s = static_cast<double>(now.at_ms) / 1'000;
  // A record must be newer than the one that it replaces, even if the scalers' clocks differ.
  recorded_ = {std::max(now.unix_ms, recorded_.saved_unix_ms + 1),
               readings_.unit_topic(),
               shifted(state, -now_s),
               {proof.rate, proof.at_s - now_s}};
  return recorded_;
}

// The size before a scale-in is enough to catch up, unless the load or the replicas have changed since.
void Guard::check_trial(double now_s, const Flow& flow, int32_t current, Sizing& sizing) {
  if (is_scale_in(current_, current) && flow.rates_known) trial_ = {current_, flow.average_rate, now_s};
  current_ = current;
  if (trial_ && (now_s - trial_->at_s > kTrialKeptSeconds || has_changed_since_scale_in(flow, trial_->arrival_rate)))
    trial_.reset();
  const bool is_unproven = returns_from_trial(flow) && flow.capacity.rate > flow.capacity.best.at_least;
  if (trial_ && is_unproven) {
    // The earlier size may have been a burst's, and so far more than this load needs.
    const int32_t proven = round_up_replicas(kProvenReserve * trial_->arrival_rate / flow.capacity.best.at_least);
    if (const int32_t size = std::min(trial_->from, proven); current < size && sizing.replicas < size) {
      change(sizing, size, fmt::format("returning to {}: the trial has failed", plural(size, "replica")),
             "the group fell behind with fewer");
    }
  }
  if (const int32_t size = trial_ ? std::max(current, trial_->from) : kSizedReplicasMax; sizing.replicas > size)
    change(sizing, size, fmt::format("asking for only {}, which kept up with this load", plural(size, "replica")),
           "that size kept up with this load before the last scale-in");
}

void Guard::check(const FlowSample& sample, const OffsetHistory& history, const Flow& flow, int32_t current,
                  int32_t by_threshold, Sizing& sizing) {
  if (options_.target_s && sizing.replicas.value_or(current) < current) {
    if (const std::string reason = reason_to_keep(options_, sample, flow); !reason.empty())
      change(sizing, current, fmt::format("keeping {} while {}", plural(current, "replica"), reason), reason);
  }
  if (options_.target_s) check_trial(history.now().at_s, flow, current, sizing);
  if (options_.detects_bottleneck()) check_limits(sample, history, flow, current, by_threshold, sizing);
  if (!sample.incomplete.empty() && sizing.replicas.value_or(by_threshold) <= current) {
    const std::string reason = "the lag is only a lower bound: " + sample.incomplete;
    change(sizing, current, fmt::format("keeping {} while {}", plural(current, "replica"), reason), reason);
  }
}

void Guard::check_limits(const FlowSample& sample, const OffsetHistory& history, const Flow& flow, int32_t current,
                         int32_t by_threshold, Sizing& sizing) {
  if (!flow.size.replicas) {
    if (options_.detect_bottleneck)
      sizing.lines.emplace_back("the group's members are unknown, so detectBottleneck has no effect");
    return;
  }
  auto found = bottleneck_.update(readings_.read(sample, history, flow));
  // A group that cannot grow step by step is held back only by a limit that it has met.
  if (found && !found->tried && flow.single_step) found.reset();
  if (const auto& suggested = bottleneck_.state().suggested) suggest_maximum(*suggested, sample, sizing);
  const int32_t proposed = sizing.replicas.value_or(by_threshold);
  const int32_t ordered =
      most_partitions(flow.ordered_consumers.value_or(kSizedReplicasMax), options_.consumers_per_replica);
  if (found && found->replicas_max < std::min(proposed, ordered)) {
    hold_back(*found, flow, current, proposed, sizing);
  } else if (flow.ordered_consumers && ordered < proposed) {
    change(sizing, ordered,
           fmt::format("asking for {} instead of {}: that gives each ordered queue a thread", ordered, proposed),
           "that gives each ordered queue a thread");
  }
}

}  // namespace gantry::scaling

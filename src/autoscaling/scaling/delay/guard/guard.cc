#include "scaling/delay/guard/guard.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/words.h"
#include "scaling/delay/summary.h"

namespace gantry::scaling {
namespace {

// A guard in an incident changes its phase within a probe interval and this time, so an older record was abandoned.
constexpr double kRecordKeptSeconds = 1'800;
constexpr double kTrialKeptSeconds = 900;
constexpr double kSameArrivals = 1.15;
constexpr double kSameSpeed = 0.8;

void change(Sizing& sizing, int32_t replicas, std::string reason) {
  sizing.replicas = replicas;
  sizing.lines.push_back(std::move(reason));
}

void hold_back(const Bottleneck& found, int32_t proposed, Sizing& sizing) {
  const std::string instead = fmt::format("{} instead of {}", found.replicas_max, proposed);
  if (!found.tried)
    return change(sizing, found.replicas_max,
                  fmt::format("asking for {}, until this step has raised the throughput", instead));
  sizing.limited_by = MissCause::bottleneck;
  sizing.is_probe = found.replicas_max > found.useful_replicas;
  sizing.lines.push_back(
      fmt::format("bottleneck outside the consumers: {} consumed only {}, so more than {} do not help",
                  plural(found.tried->replicas, "replica"), rate_text(found.tried->rate), found.useful_replicas));
  change(sizing, found.replicas_max,
         sizing.is_probe ? fmt::format("probing with {}, to see whether the bottleneck is gone", instead)
                         : fmt::format("asking for {}; the next probe with more replicas is in {:.0f} s", instead,
                                       found.probe_in_s));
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

void Guard::recall(const GuardRecord& record, Now now) {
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
  recorded_ = {record.saved_unix_ms, readings_.unit_topic(), state};
}

std::optional<GuardRecord> Guard::take_record(Now now) {
  const BottleneckState& state = bottleneck_.state();
  if (!state.last || outline_of(state) == outline_of(recorded_.state)) return std::nullopt;
  // A record must be newer than the one that it replaces, even if the scalers' clocks differ.
  recorded_ = {std::max(now.unix_ms, recorded_.saved_unix_ms + 1), readings_.unit_topic(),
               shifted(state, -static_cast<double>(now.at_ms) / 1'000)};
  return recorded_;
}

// The size before a scale-in is enough to catch up, unless the load or the replicas have changed since.
void Guard::check_trial(double now_s, const Flow& flow, int32_t current, Sizing& sizing) {
  if (current < current_ && flow.rates_known) trial_ = {current_, flow.average_rate, now_s};
  current_ = current;
  if (trial_ && (now_s - trial_->at_s > kTrialKeptSeconds || flow.arrival_rate > kSameArrivals * trial_->arrival_rate ||
                 flow.capacity.rate < kSameSpeed * flow.capacity.best || has_late_message(flow)))
    trial_.reset();
  if (const int32_t size = trial_ ? std::max(current, trial_->from) : kSizedReplicasMax; sizing.replicas > size)
    change(sizing, size, fmt::format("asking for only {}, which kept up with this load", plural(size, "replica")));
}

void Guard::check(const FlowSample& sample, const OffsetHistory& history, const Flow& flow, int32_t current,
                  int32_t by_threshold, Sizing& sizing) {
  if (options_.target_s && sizing.replicas.value_or(current) < current) {
    const std::string keeping = "keeping " + plural(current, "replica");
    if (has_late_message(flow)) {
      change(sizing, current, keeping + " while a message is late");
    } else if (!flow.waits_known && !options_.replica_capacity) {
      change(sizing, current, keeping + ": the wait is unknown, so fewer cannot be tried; set replicaCapacity");
    }
  }
  if (options_.target_s) check_trial(history.now().at_s, flow, current, sizing);
  if (!options_.detects_bottleneck()) return;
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
    hold_back(*found, proposed, sizing);
  } else if (flow.ordered_consumers && ordered < proposed) {
    change(sizing, ordered,
           fmt::format("asking for {} instead of {}: that gives each ordered queue a thread", ordered, proposed));
  }
}

}  // namespace gantry::scaling

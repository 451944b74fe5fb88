#include "triggers/lower_bound.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace gantry::triggers {
namespace {

// Without Kubernetes, the members show the size. Each pod has an address, but processes on one machine share it.
double replicas_by_members(const TriggerInfo& info, const Scale& scale, const TriggerRead& read) {
  double replicas = 0;
  for (const auto& whole : read.readings) {
    if (!whole) continue;
    const lag::LagReading& reading = whole->known_part ? *whole->known_part : *whole;
    const double by_count = static_cast<double>(reading.consumers.value_or(0)) / info.delay.consumers_per_replica;
    // A size that is too high only delays growth during an outage, but it would add replicas if it were held.
    // Before a new HPA's first sync, one address is taken for one pod, because its window covers a size that is too low.
    const bool uses_hosts = reading.consumer_hosts > (scale.awaits_hpa ? 0 : 1) && !read.gap->is_outage();
    replicas = std::max(replicas, uses_hosts ? static_cast<double>(*reading.consumer_hosts) : by_count);
  }
  return std::ceil(replicas * info.group_share);
}

// The value at which the autoscaler changes nothing. Empty if nothing shows it.
std::optional<double> steady_value(const Scale& scale, double target, double members, std::optional<double> last,
                                   bool was_held) {
  if (scale.kind == Scale::Kind::jobs || scale.replicas == 0) return 0;
  if (scale.kind == Scale::Kind::opaque) return last;
  if (scale.kind == Scale::Kind::total) return target;
  if (scale.replicas) return *scale.replicas * target;
  // A held size does not follow the members, or a wrong count would add replicas again and again.
  if (members == 0 || (last && was_held)) return last;
  return std::max(members * target, last.value_or(0));
}

// The value that holds the workload: `steady`, or less if the HPA has adopted the surge of a rolling update.
double held_value(const Scale& scale, double target, double steady, std::optional<double> last,
                  scaling::KeptSize& kept) {
  if (scale.kind != Scale::Kind::per_replica || !scale.replicas || target <= 0) return steady;
  const double requested = std::min<double>(*scale.replicas, std::ceil((last.value_or(0) / target) - 1e-9));
  return kept.update(*scale.replicas, static_cast<std::int32_t>(requested), scale.tolerance) * target;
}

void explain_bound(scaling::MetricReading& metric, std::string_view summary, const lag::Gap& gap) {
  metric.why_counted += fmt::format("{}{} ({})", metric.why_counted.empty() ? "" : "; ", summary, gap.reason);
  metric.why_short += fmt::format("{}{}", metric.why_short.empty() ? "" : ", ", summary);
}

}  // namespace

Settlement settle_lower_bound(const TriggerInfo& info, const Scale& scale, const LastResponse& last, TriggerRead& read,
                              bool formula_grows) {
  const lag::Gap& gap = *read.gap;
  const bool fails = gap.is_outage() && !formula_grows;
  const double members = replicas_by_members(info, scale, read);
  const double hidden = gap.messages_max ? static_cast<double>(*gap.messages_max) : HUGE_VAL;
  Settlement settled{.kept = last.kept};
  for (std::size_t i = 0; i < std::min(read.value.metrics.size(), info.metrics.size()); ++i) {
    scaling::MetricReading& metric = read.value.metrics[i];
    if (!metric.value) continue;
    const double bound = *metric.value, target = scale.target.value_or(info.metrics[i].target);
    const auto before = i < last.values.size() ? last.values[i] : std::nullopt;
    const auto steady = steady_value(scale, target, members, before, last.was_held);
    // While the members have not reached the bound, the last value stays: its pods may be starting.
    const bool shows_size = scale.kind == Scale::Kind::per_replica && members > 0;
    const bool repeats_growth = !scale.replicas && bound > members * target && (shows_size || bound == steady);
    const bool is_kept_at_zero = steady == 0 && read.value.active != true;
    metric.measured = metric.measured.value_or(bound);
    if (steady && (bound > *steady || repeats_growth) && !(is_kept_at_zero && gap.is_outage())) {
      metric.value = std::max(bound, *steady);
      settled.grows = settled.grows || bound > *steady;
      explain_bound(metric, "a lower bound", gap);
    } else if (!steady || fails) {
      metric = {metric.name, std::unexpected(gap.reason), {}, {}};
    } else if (i == 0 || !gap.messages_max) {  // Messages that were just delivered do not change an age.
      const double held = std::max(bound, held_value(scale, target, *steady, before, settled.kept));
      metric.value = std::min(held, bound + hidden);
      settled.is_held = settled.is_held || metric.value == held;
      explain_bound(metric, "a lower bound, so the size is kept", gap);
    }
  }
  read.notice = fmt::format("the {} is a lower bound: {}", info.metrics.front().name, gap.reason);
  if (read.value.active == true) return settled;
  if (fails) {
    read.value.active.reset();
  } else {
    // An HPA shows a start from zero only at its next sync.
    read.value.active = scale.kind != Scale::Kind::jobs && (scale.replicas != 0 || last.is_active);
  }
  return settled;
}

}  // namespace gantry::triggers

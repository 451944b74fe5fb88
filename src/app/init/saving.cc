#include "init/saving.h"

#include <algorithm>
#include <cmath>

#include "base/duration.h"
#include "base/words.h"
#include "simulator/report.h"
#include "simulator/simulation.h"

namespace gantry::init {
namespace {

constexpr double kTargetPercentile = 99;

std::string outcome_text(const simulator::Outcome& outcome) {
  return fmt::format("{:.1f} replica-hours, p99 delay {:.1f} s, worst {:.1f} s", outcome.replica_hours,
                     outcome.p99_delay_ms.value_or(0) / 1'000, outcome.worst_age_ms.value_or(0) / 1'000);
}

simulator::Policy with_fixed_size(simulator::Policy policy, std::int32_t replicas) {
  policy.spec.min_replica_count = policy.spec.max_replica_count = replicas;
  return policy;
}

}  // namespace

std::vector<std::string> describe_saving(const simulator::Policy& policy, const timeseries::Series& load,
                                         const GroupFacts& facts, const Measurements& measured,
                                         const Proposal& proposal) {
  const double peak = std::ranges::max(load.points, {}, &timeseries::Point::value).value.value_or(0);
  const std::int64_t span_ms = load.points.back().at_ms;
  std::vector<std::string> lines{fmt::format("Load: {}, up to {:.4g} messages a second",
                                             duration_text(static_cast<double>(span_ms) / 1'000), peak)};
  const auto today = proposal.replicas_today;
  if (span_ms == 0 || peak == 0) {
    lines.emplace_back("Not simulated: Prometheus has no history of arrivals");
    return lines;
  }
  if (!proposal.capacity && !today) {
    lines.emplace_back("Not simulated: the capacity and today's replicas are unknown; set --capacity or --replicas");
    return lines;
  }
  simulator::Workload workload;
  workload.partitions = facts.is_kafka && !facts.is_streams ? facts.tasks() : facts.most_queues();
  workload.commit_interval_ms = proposal.commit_interval_s * 1'000;
  if (proposal.capacity) {
    workload.capacity = *proposal.capacity;
  } else {
    // The replica with the most partitions decides whether a group keeps up.
    const double busiest_share =
        policy.shared_queues
            ? 1.0 / *today
            : static_cast<double>(scaling::most_partitions(workload.partitions, *today)) / workload.partitions;
    workload.capacity = std::max(peak * busiest_share, measured.capacity_at_least);
    lines.push_back(fmt::format(
        "ASSUMED: a replica handles {:.4g} messages a second, so that today's {} can carry the peak; set --capacity",
        workload.capacity, plural(*today, "replica")));
  }
  const simulator::RunOptions run{*policy.triggers.front().delay.target_s * 1'000, 1};
  simulator::Outcome scaled = simulator::simulate(policy, load, workload, run);
  scaled.name = "This file";
  std::string comparison;
  if (today) {
    workload.initial_replicas = today;
    const simulator::Outcome fixed = simulator::simulate(with_fixed_size(policy, *today), load, workload, run);
    lines.push_back(fmt::format("Simulated with today's {}: {}", plural(*today, "replica"), outcome_text(fixed)));
    const double change = (scaled.replica_hours / fixed.replica_hours - 1) * 100;
    comparison = fmt::format(" ({:.0f} % {} replica-hours)", std::abs(change), change > 0 ? "more" : "fewer");
  } else {
    lines.emplace_back("Today's replica count is unknown; set --replicas to compare");
  }
  lines.push_back(fmt::format("Simulated with this file: {}{}", outcome_text(scaled), comparison));
  std::ranges::move(simulator::miss_sentences({scaled}, kTargetPercentile), std::back_inserter(lines));
  return lines;
}

}  // namespace gantry::init

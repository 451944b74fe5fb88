#include "simulator/observation.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/duration.h"
#include "simulator/report.h"

namespace gantry::simulator {
namespace {

constexpr std::int64_t kFilledGapMaxMs = 600'000;

bool has_data(const ObservedPoint& point) { return point.real.replicas && point.chosen.replicas && point.arrival_rate; }

Outcome outcome_of(std::string name, const std::vector<ObservedPoint>& points,
                   ObservedPoint::Side ObservedPoint::* which, std::int64_t step_ms) {
  Outcome outcome;
  outcome.name = std::move(name);
  double arrived = 0, late = 0;
  for (const ObservedPoint& point : points) {
    const ObservedPoint::Side& side = point.*which;
    Sample sample{.at_ms = std::ssize(outcome.samples) * step_ms, .rate = point.arrival_rate, .lag = side.lag};
    sample.replicas = static_cast<std::int32_t>(std::lround(std::min(*side.replicas, 1e9)));
    if (side.wait_s) sample.oldest_age_ms = *side.wait_s * 1'000;
    if (!outcome.samples.empty() && outcome.samples.back().replicas != sample.replicas) ++outcome.scale_events;
    outcome.peak_replicas = std::max(outcome.peak_replicas, sample.replicas);
    outcome.peak_lag = std::max(outcome.peak_lag, side.lag.value_or(0));
    outcome.worst_age_ms = std::max(outcome.worst_age_ms, sample.oldest_age_ms);
    outcome.samples.push_back(sample);
    if (&point == &points.back()) break;
    outcome.replica_hours += *side.replicas * static_cast<double>(step_ms) / 3'600'000;
    arrived += *point.arrival_rate;
    late += side.late_rate.value_or(0);
  }
  if (const auto target_s = points.back().target_s) {
    outcome.target_ms = *target_s * 1'000;
    outcome.late_share = arrived > 0 ? std::min(1.0, late / arrived) : 0;
  }
  return outcome;
}

void find_capacity(const std::vector<ObservedPoint>& points, Observation& observation) {
  std::vector<double> known;
  for (const ObservedPoint& point : points) {
    if (point.capacity && point.upper_bound == 0) known.push_back(*point.capacity);
  }
  observation.is_bound = static_cast<double>(known.size()) < 0.95 * static_cast<double>(points.size());
  std::ranges::sort(known);
  observation.has_capacity = !known.empty();
  observation.capacity = known.empty() ? points.back().capacity.value_or(0) : known[known.size() / 2];
}

}  // namespace

Result<Observation> assemble_observation(const std::vector<ObservedPoint>& points, std::int64_t step_ms) {
  Observation observation;
  std::vector<ObservedPoint> kept;
  std::int64_t gap = 0, filled = 0, cut = 0;
  for (const ObservedPoint& point : points) {
    if (!has_data(point)) {
      ++gap;
      continue;
    }
    const std::int64_t at_ms = (&point - points.data()) * step_ms;
    if (kept.empty()) gap = 0;
    if (gap > 0 && gap * step_ms <= kFilledGapMaxMs) {
      for (std::int64_t before = gap; before > 0; --before) observation.times_ms.push_back(at_ms - before * step_ms);
      kept.insert(kept.end(), gap, ObservedPoint(kept.back()));
      filled += gap;
    } else {
      cut += gap;
    }
    gap = 0;
    kept.push_back(point);
    observation.times_ms.push_back(at_ms);
  }
  if (kept.size() < 2) return fail(Errc::not_found, "there are no samples of its real and chosen replicas");
  const auto note = [&](std::int64_t steps, std::string_view what) {
    if (steps == 0) return;
    observation.load.notes.push_back(
        fmt::format("{} without samples {}", duration_text(static_cast<double>(steps * step_ms) / 1'000), what));
  };
  note(filled, "are filled with the values before them");
  note(cut, "are left out on both sides");
  for (const ObservedPoint& point : kept)
    observation.load.points.push_back({std::ssize(observation.load.points) * step_ms, point.arrival_rate});
  observation.real = outcome_of("real", kept, &ObservedPoint::real, step_ms);
  observation.predicted = outcome_of("predicted", kept, &ObservedPoint::chosen, step_ms);
  find_capacity(kept, observation);
  if (observation.is_bound) forget_waits(observation.predicted);
  observation.partitions = static_cast<std::int32_t>(std::min(kept.back().partitions.value_or(0), 10'000.0));
  observation.lag_triggers = static_cast<std::int32_t>(std::min(kept.back().lag_triggers.value_or(1), 10'000.0));
  return observation;
}

void forget_waits(Outcome& outcome) {
  outcome.worst_age_ms = outcome.p99_delay_ms = outcome.late_share = outcome.floor_replica_hours = std::nullopt;
  outcome.miss_cause.clear();
  outcome.peak_lag = 0;
  for (Sample& sample : outcome.samples) sample.oldest_age_ms = sample.lag = std::nullopt;
  for (Sample& peak : outcome.peaks) peak.oldest_age_ms = peak.lag = std::nullopt;
}

std::string saving_text(const Outcome& real, const Outcome& predicted, bool is_bound) {
  const double saved = real.replica_hours - predicted.replica_hours;
  std::string text = fmt::format("Gantry would have used {}{:.2f} replica-hours instead of {:.2f}",
                                 is_bound ? "at most " : "", predicted.replica_hours, real.replica_hours);
  if (real.replica_hours > 0 && (saved > 0 || !is_bound)) {
    text += fmt::format(", which {} {}{:.2f} ({:.0f} %)", saved >= 0 ? "saves" : "adds", is_bound ? "at least " : "",
                        std::abs(saved), std::abs(saved) / real.replica_hours * 100);
  }
  text += ".";
  if (real.late_share && predicted.late_share) {
    text += fmt::format(" {:.1f} % of the messages would have been late, instead of {:.1f} %.",
                        *predicted.late_share * 100, *real.late_share * 100);
  }
  if (real.worst_age_ms && predicted.worst_age_ms) {
    text += fmt::format(" The longest wait would have been {:.0f} s instead of {:.0f} s.",
                        *predicted.worst_age_ms / 1'000, *real.worst_age_ms / 1'000);
  }
  if (is_bound) text += " A replica's capacity was unknown; for exact figures, pass --policy with --capacity.";
  return text;
}

}  // namespace gantry::simulator

#include "simulator/report.h"

#include <fmt/format.h>

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <cmath>

namespace gantry::simulator {
namespace {

namespace json = boost::json;

json::value rounded_or_null(std::optional<double> value, double steps_per_unit = 1) {
  return value ? json::value(std::round(*value * steps_per_unit) / steps_per_unit) : json::value(nullptr);
}

std::optional<double> peak_lag_of(const Outcome& outcome) {
  return outcome.peak_lag > 0 || outcome.samples.back().lag ? std::optional(outcome.peak_lag) : std::nullopt;
}

json::array samples_json(const std::vector<Sample>& samples) {
  json::array all;
  all.reserve(samples.size());
  for (const Sample& sample : samples) {
    json::object object(5);
    object["t_s"] = static_cast<double>(sample.at_ms) / 1'000;
    object["rate"] = rounded_or_null(sample.rate, 1'000);
    object["lag"] = rounded_or_null(sample.lag);
    object["oldest_age_ms"] = rounded_or_null(sample.oldest_age_ms);
    object["replicas"] = sample.replicas;
    all.push_back(std::move(object));
  }
  return all;
}

}  // namespace

std::string late_text(const Outcome& outcome) {
  if (!outcome.late_share) return "-";
  const double percent = *outcome.late_share * 100;
  return fmt::format("{} % over {:g} s", percent > 0 && percent < 0.005 ? "<0.01" : fmt::format("{:.2f}", percent),
                     *outcome.target_ms / 1'000);
}

std::vector<std::string> miss_sentences(const std::vector<Outcome>& outcomes, double percentile) {
  std::vector<std::string> sentences;
  for (const Outcome& one : outcomes) {
    if (late_within(one, percentile) || one.miss_cause.empty()) continue;
    sentences.push_back(fmt::format("{} misses the target for p{:g}, with {}: {}.", one.name, percentile,
                                    late_text(one), one.miss_cause));
  }
  return sentences;
}

std::vector<std::vector<std::string>> summary_rows(const std::vector<Outcome>& outcomes) {
  const auto seconds = [](std::optional<double> ms) { return ms ? fmt::format("{:.1f}", *ms / 1'000) : "-"; };
  const auto count = [](std::optional<double> value) { return value ? fmt::format("{:.0f}", *value) : "-"; };
  const auto hours = [](std::optional<double> value) { return value ? fmt::format("{:.2f}", *value) : "-"; };
  std::vector<std::vector<std::string>> rows = {{"POLICY", "REPLICA-HOURS", "P99 DELAY (S)", "WORST (S)",
                                                 "SCALE EVENTS", "PEAK REPLICAS", "PEAK LAG", "FINAL LAG", "FLOOR (H)",
                                                 "LATE"}};
  for (const Outcome& one : outcomes) {
    rows.push_back({one.name, hours(one.replica_hours), seconds(one.p99_delay_ms), seconds(one.worst_age_ms),
                    std::to_string(one.scale_events), std::to_string(one.peak_replicas), count(peak_lag_of(one)),
                    count(one.samples.back().lag), hours(one.floor_replica_hours), late_text(one)});
  }
  return rows;
}

json::object report_json(const std::vector<Outcome>& outcomes, bool with_samples) {
  json::array policies;
  for (const Outcome& one : outcomes) {
    json::object policy{{"name", one.name},
                        {"replica_hours", rounded_or_null(one.replica_hours, 1e6)},
                        {"worst_age_ms", rounded_or_null(one.worst_age_ms)},
                        {"p99_delay_ms", rounded_or_null(one.p99_delay_ms)},
                        {"scale_events", one.scale_events},
                        {"peak_replicas", one.peak_replicas},
                        {"peak_lag", rounded_or_null(peak_lag_of(one))},
                        {"final_lag", rounded_or_null(one.samples.back().lag)},
                        {"floor_replica_hours", rounded_or_null(one.floor_replica_hours, 1e6)},
                        {"target_delay_ms", rounded_or_null(one.target_ms)},
                        {"late_share", rounded_or_null(one.late_share, 1e9)},
                        {"miss_reason", one.miss_cause.empty() ? json::value() : json::value(one.miss_cause)}};
    if (with_samples) policy["samples"] = samples_json(one.samples);
    policies.push_back(std::move(policy));
  }
  json::object report;
  report["duration_s"] = static_cast<double>(outcomes.front().samples.back().at_ms) / 1'000;
  report["policies"] = std::move(policies);
  return report;
}

}  // namespace gantry::simulator

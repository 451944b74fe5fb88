#include "triggers/delay_report.h"

#include <fmt/ranges.h>

#include <boost/json/value.hpp>

#include "base/json_members.h"

namespace gantry::triggers {

using scaling::DelayStatus;

DelayStatus delay_status_of(double target_s, const scaling::TriggerReading* reading) {
  if (reading != nullptr && !reading->metrics.empty() && reading->metrics.front().delay)
    return *reading->metrics.front().delay;
  DelayStatus unknown;
  unknown.target_s = target_s;
  return unknown;
}

std::optional<bool> is_missed(const DelayStatus& status) {
  return status.missed || status.wait_s ? std::optional(status.missed) : std::nullopt;
}

std::string delay_summary(const DelayStatus& status) {
  if (!is_missed(status)) return fmt::format("the target is {} s, and the wait is unknown", status.target_s);
  std::string figures = status.wait_s ? fmt::format("longest wait {:.0f} s", *status.wait_s) : "wait unknown";
  if (status.late_share) figures += fmt::format(", {:.1f} % late in the last 5 minutes", 100 * *status.late_share);
  // A miss starts and ends only after several readings.
  const bool exceeded = status.wait_s ? *status.wait_s > status.target_s : status.missed;
  std::string verdict = exceeded ? "has just been exceeded" : "is met";
  if (status.missed) verdict = exceeded ? "is missed: " + status.cause_text : "was missed until recently";
  return fmt::format("the target of {} s {} ({})", status.target_s, verdict, figures);
}

std::string delay_headline(const DelayStatus& status) {
  std::string text = status.summary.empty() ? delay_summary(status) : status.summary;
  if (text.front() >= 'a' && text.front() <= 'z') text.front() += 'A' - 'a';
  return text.ends_with('.') ? std::move(text) : text + ".";
}

std::string delay_measurements(const DelayStatus& status) {
  std::vector<std::string> parts;
  if (const auto rate = status.capacity) {
    parts.push_back(fmt::format("one replica handles {} messages a second",
                                *rate < 100 ? fmt::format("{:.3g}", *rate) : fmt::format("{:.0f}", *rate)));
  }
  if (status.startup_s) parts.push_back(fmt::format("new replicas have work after {:.0f} s", *status.startup_s));
  if (status.pause_s) parts.push_back(fmt::format("a change of size pauses partitions for {:.0f} s", *status.pause_s));
  return fmt::format("{}", fmt::join(parts, "; "));
}

boost::json::object delay_json(const DelayStatus& status) {
  return {{"target_s", status.target_s},
          {"wait_s", or_null(status.wait_s)},
          {"late_ratio", or_null(status.late_share)},
          {"missed", or_null(is_missed(status))},
          {"cause", scaling::to_string(status.cause)},
          {"summary", delay_summary(status)},
          {"warning", status.member_warning},
          {"headline", delay_headline(status)},
          {"replica_capacity", or_null(status.capacity)},
          {"startup_s", or_null(status.startup_s)},
          {"pause_s", or_null(status.pause_s)}};
}

const std::array<DelayGauge, 8> kDelayGauges = {{
    {"trigger_target_delay_seconds", "The option targetDelaySeconds.",
     [](const DelayStatus& status) { return std::optional(status.target_s); }},
    {"trigger_wait_seconds", "How long the oldest uncommitted message of a delay target has waited.",
     [](const DelayStatus& status) { return status.wait_s; }},
    {"trigger_late_ratio", "Estimated share of the last five minutes' messages that waited longer than the target.",
     [](const DelayStatus& status) { return status.late_share; }},
    {"trigger_target_missed", "1 while the delay target is missed.",
     [](const DelayStatus& status) { return std::optional<double>(is_missed(status)); }},
    {"trigger_members_mismatch", "1 while the group's members and the workload's replicas have disagreed for long.",
     [](const DelayStatus& status) -> std::optional<double> {
       if (!status.wait_s) return std::nullopt;
       return status.member_warning.empty() ? 0 : 1;
     }},
    {"trigger_replica_capacity", "Messages a second that one replica handles, as reported or measured.",
     [](const DelayStatus& status) { return status.capacity; }},
    {"trigger_startup_seconds", "Measured time from a scale-out until the new replicas have work.",
     [](const DelayStatus& status) { return status.startup_s; }},
    {"trigger_rebalance_pause_seconds", "Measured time for which partitions stop at a change of size.",
     [](const DelayStatus& status) { return status.pause_s; }},
}};

}  // namespace gantry::triggers

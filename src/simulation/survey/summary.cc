#include "survey/summary.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <cmath>
#include <tuple>

#include "base/list_text.h"
#include "base/words.h"
#include "simulator/report.h"

namespace gantry::survey {
namespace {

namespace json = boost::json;

std::string ms_text(std::int64_t ms) { return simulator::duration_text(static_cast<double>(ms) / 1'000); }

std::string shell_word(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return quoted + "'";
}

std::string full_name(const Survey& survey, const GroupResult& group) {
  const auto is_elsewhere = [&](const GroupResult& other) { return other.cluster != group.cluster; };
  return std::ranges::any_of(survey.groups, is_elsewhere) ? group.cluster + "/" + group.group : group.group;
}

// One line for each distinct text, with the groups that it applies to.
void add_by_text(const std::map<std::string, std::vector<std::string>>& groups_by_text, const char* heading,
                 std::vector<std::string>& lines) {
  constexpr std::size_t kNamesMax = 20;
  if (!groups_by_text.empty()) lines.insert(lines.end(), {"", heading});
  for (const auto& [text, names] : groups_by_text)
    lines.push_back(fmt::format("  {}: {}", list_text(names, kNamesMax), text));
}

json::value number_or_null(bool is_known, double value) { return is_known ? json::value(value) : json::value(); }

json::object group_json(const GroupResult& group, const Assumptions& assumptions) {
  const bool has_real = group.real.has_value(), has_prediction = group.predicted.has_value();
  const Usage real = group.real.value_or(Usage()), predicted = group.predicted.value_or(Usage());
  json::object object;
  object["cluster"] = group.cluster;
  object["group"] = group.group;
  object["source"] = group.is_kafka ? "kafka" : "rocketmq";
  object["topics"] = json::array(group.topics.begin(), group.topics.end());
  object["covered_hours"] = group.covered_hours;
  object["replica_hours"] = number_or_null(has_real, real.replica_hours);
  object["predicted_replica_hours"] = number_or_null(has_prediction, predicted.replica_hours);
  object["saving_share"] = number_or_null(has_prediction, group.saving_share());
  object["lower_bound"] = has_prediction ? json::value(!group.rate.is_measured) : json::value();
  object["late_share"] = number_or_null(has_real, real.late_share);
  object["predicted_late_share"] = number_or_null(has_prediction, predicted.late_share);
  object["rate_per_member"] = number_or_null(has_prediction, group.rate.per_member);
  object["queues"] = number_or_null(has_prediction, group.queues);
  object["reason"] = has_prediction ? json::value() : json::value(group.reason);
  object["notes"] = json::array(group.notes.begin(), group.notes.end());
  object["init_command"] = init_command(group, assumptions);
  return object;
}

}  // namespace

void rank(std::vector<GroupResult>& groups) {
  std::ranges::sort(groups, {}, [](const GroupResult& one) {
    return std::tuple(!one.predicted, -one.saved_hours(), std::string_view(one.cluster), std::string_view(one.group));
  });
}

Total total_of(const Survey& survey) {
  Total total;
  for (const GroupResult& group : survey.groups) {
    if (!group.predicted) continue;
    ++total.groups;
    total.replica_hours += group.real->replica_hours;
    total.predicted_replica_hours += group.predicted->replica_hours;
    total.is_lower_bound |= !group.rate.is_measured;
  }
  return total;
}

std::string hours_text(double hours) {
  return std::abs(hours) < 10 ? fmt::format("{:.1f}", hours) : grouped(std::llround(hours));
}

std::string percent_text(double share) {
  return fmt::format("{:.{}f} %", share * 100, share > 0 && share < 0.0995 ? 1 : 0);
}

std::string headline(const Survey& survey) {
  const Total total = total_of(survey);
  if (total.replica_hours == 0) return "The history supports no prediction for any group.";
  const std::string target = ms_text(survey.assumptions.target_delay_ms), groups = plural(total.groups, "group");
  const double saved = total.saved_hours();
  if (saved == 0) return fmt::format("The history shows no saving for {} with a delay target of {}.", groups, target);
  if (saved < 0) {
    return fmt::format("To meet a delay target of {}, {} would have needed {} replica-hours instead of {}.", target,
                       groups, hours_text(total.predicted_replica_hours), hours_text(total.replica_hours));
  }
  return fmt::format("A delay target of {} would have saved {}{} of {} replica-hours ({}) in {}.", target,
                     total.is_lower_bound ? "at least " : "", hours_text(saved), hours_text(total.replica_hours),
                     percent_text(saved / total.replica_hours), groups);
}

std::string period_text(const Grid& grid) {
  const std::int64_t end_ms = grid.time_ms(grid.points - 1);
  return fmt::format("{} until {:%Y-%m-%d %H:%M} UTC", ms_text(end_ms - grid.start_ms), fmt::gmtime(end_ms / 1'000));
}

std::vector<std::string> basis_sentences(const Survey& survey) {
  const Assumptions& assumed = survey.assumptions;
  return {
      ("A replica here is a member of the group, and not a pod. A pod can hold several members, and may have other "
       "work."),
      "Each group is simulated on its recorded arrivals, at the rate for each member that its history proves.",
      "\"At least\" marks a group without a recorded backlog. Its members may be much faster; observe mode can tell.",
      "\"None proven\" does not promise an equal cost: for short, frequent batches, a delay target can cost more.",
      fmt::format("A message is late after {}. Bursts shorter than {} are averaged away, which can hide cost and late "
                  "messages.",
                  ms_text(assumed.target_delay_ms), ms_text(survey.grid.step_ms)),
      fmt::format("Assumed: a replica starts in {}, a rebalance pauses the group for {}, and one replica always runs.",
                  ms_text(assumed.startup_ms), ms_text(assumed.rebalance_pause_ms)),
  };
}

std::string saving_text(const GroupResult& group) {
  const double share = group.saving_share();
  if (share < 0) return percent_text(-share) + " more";
  if (group.rate.is_measured) return percent_text(share);
  return share == 0 ? "none proven" : "at least " + percent_text(share);
}

std::string rate_text(const ProvenRate& rate) {
  const double value = rate.per_member;
  return (rate.is_measured ? "" : "at least ") +
         (value < 100 ? fmt::format("{:.3g}", value) : grouped(std::llround(value)));
}

std::string init_command(const GroupResult& group, const Assumptions& assumptions) {
  return fmt::format("gantry init {} --group={} --deployment NAME --target-delay {}s",
                     group.is_kafka ? "--bootstrap-server HOST:9092" : "--namesrv HOST:9876", shell_word(group.group),
                     static_cast<double>(assumptions.target_delay_ms) / 1'000);
}

std::vector<std::vector<std::string>> survey_rows(const Survey& survey) {
  std::vector<std::vector<std::string>> rows{
      {"CLUSTER", "GROUP", "REPLICA-HOURS", "PREDICTED", "SAVING", "LATE", "PREDICTED LATE", "MESSAGES/S PER MEMBER"}};
  for (const GroupResult& group : survey.groups) {
    if (!group.predicted) continue;
    rows.push_back({group.cluster, group.group, hours_text(group.real->replica_hours),
                    hours_text(group.predicted->replica_hours), saving_text(group),
                    percent_text(group.real->late_share), percent_text(group.predicted->late_share),
                    rate_text(group.rate)});
  }
  return rows;
}

std::vector<std::string> closing_lines(const Survey& survey) {
  std::map<std::string, std::vector<std::string>> reasons, notes;
  std::vector<std::string> lines, commands;
  for (const GroupResult& group : survey.groups) {
    if (!group.predicted) {
      reasons[group.reason].push_back(full_name(survey, group));
      continue;
    }
    for (const std::string& note : group.notes) notes[note].push_back(full_name(survey, group));
    if (group.saved_hours() != 0) commands.push_back("  " + init_command(group, survey.assumptions));
  }
  add_by_text(reasons, "No prediction:", lines);
  add_by_text(notes, "Notes:", lines);
  lines.insert(lines.end(), {"", "What this rests on:"});
  for (const std::string& sentence : basis_sentences(survey)) lines.push_back("  " + sentence);
  if (!commands.empty()) lines.insert(lines.end(), {"", "Next, with your HOST and NAME, in the order of the table:"});
  lines.insert(lines.end(), commands.begin(), commands.end());
  return lines;
}

json::object survey_json(const Survey& survey) {
  const Total total = total_of(survey);
  const auto seconds = [](std::int64_t ms) { return static_cast<double>(ms) / 1'000; };
  json::array groups;
  for (const GroupResult& group : survey.groups) groups.push_back(group_json(group, survey.assumptions));
  json::object object;
  object["start_ms"] = survey.grid.start_ms;
  object["end_ms"] = survey.grid.time_ms(survey.grid.points - 1);
  object["step_s"] = survey.grid.step_s();
  object["target_delay_s"] = seconds(survey.assumptions.target_delay_ms);
  object["startup_s"] = seconds(survey.assumptions.startup_ms);
  object["rebalance_pause_s"] = seconds(survey.assumptions.rebalance_pause_ms);
  object["replica_hours"] = number_or_null(total.groups > 0, total.replica_hours);
  object["predicted_replica_hours"] = number_or_null(total.groups > 0, total.predicted_replica_hours);
  object["warnings"] = json::array(survey.warnings.begin(), survey.warnings.end());
  object["groups"] = std::move(groups);
  return object;
}

}  // namespace gantry::survey

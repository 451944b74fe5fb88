#include "survey/summary.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <cmath>
#include <tuple>

#include "base/duration.h"
#include "base/list_text.h"
#include "base/shell_word.h"
#include "base/words.h"
#include "survey/applied.h"
#include "survey/thinning.h"

namespace gantry::survey {
namespace {

namespace json = boost::json;

constexpr std::size_t kListedNamesMax = 20;

std::string ms_text(std::int64_t ms) { return duration_text(static_cast<double>(ms) / 1'000); }

std::string rate_text(const ProvenRate& rate) {
  const double value = rate.per_member;
  return (rate.is_measured ? "" : "at least ") +
         (value < 100 ? fmt::format("{:.3g}", value) : grouped(std::llround(value)));
}

// It has placeholders for the brokers and the workload. It never sets a capacity, which is an upper bound for a pod.
std::string init_command(const GroupResult& group, const Assumptions& assumptions) {
  return fmt::format("gantry init {} --group={} --deployment NAME --target-delay {}s",
                     group.is_kafka ? "--bootstrap-server HOST:9092" : "--namesrv HOST:9876",
                     as_shell_word(group.group), assumptions.target_s());
}

// Clusters can differ in it.
std::int64_t longest_step_ms(const Survey& survey) {
  std::int64_t step_ms = survey.grid.step_ms;
  for (const Row& row : rows_of(survey)) step_ms = std::max(step_ms, row.estimate->grid.step_ms);
  return step_ms;
}

// One line for each distinct text, with the rows that it applies to.
template <class TextsOf>
std::vector<std::string> lines_by_text(const Survey& survey, std::size_t names_max, TextsOf texts_of) {
  const std::vector<Row> rows = rows_of(survey);
  const bool has_one_place = std::ranges::all_of(rows, [&](const Row& row) { return row.place == rows[0].place; });
  std::map<std::string, std::vector<std::string>> names_by_text;
  for (const Row& row : rows) {
    for (const std::string& text : texts_of(row))
      names_by_text[text].push_back(has_one_place ? row.name : row.place + "/" + row.name);
  }
  std::vector<std::string> lines;
  lines.reserve(names_by_text.size());
  for (const auto& [text, names] : names_by_text)
    lines.push_back(fmt::format("{}: {}", list_text(names, names_max), text));
  return lines;
}

void add_section(const std::string& heading, const std::vector<std::string>& items, std::vector<std::string>& lines) {
  if (!items.empty()) lines.insert(lines.end(), {"", heading});
  for (const std::string& item : items) lines.push_back("  " + item);
}

std::string total_sentence(const Survey& survey, const Total& total) {
  const Terms terms = terms_of(survey);
  const std::string target = ms_text(survey.assumptions.target_delay_ms), rows = plural(total.rows, terms.subject);
  const char* objects = applied_among(survey.workloads).empty() ? "These ScaledObjects" : "The other ScaledObjects";
  const std::string policy = survey.workloads.empty() ? "A delay target of " + target : objects;
  const double saved = total.saved_hours();
  if (saved == 0) return fmt::format("{} would have made no proven difference in {}.", policy, rows);
  if (saved < 0) {
    return fmt::format("{} would have needed {} {}-hours instead of {} in {}.", policy,
                       hours_text(total.predicted_replica_hours), terms.replica, hours_text(total.replica_hours), rows);
  }
  const double saved_cores = total.core_hours ? *total.core_hours - total.predicted_core_hours : 0;
  return fmt::format("{} would have saved {}{} of {} {}-hours ({}){} in {}.", policy,
                     total.is_lower_bound ? "at least " : "", hours_text(saved), hours_text(total.replica_hours),
                     terms.replica, percent_text(saved / total.replica_hours),
                     saved_cores > 0 ? fmt::format(", or {} core-hours,", hours_text(saved_cores)) : "", rows);
}

// `unit` is "replica" or "pod".
void add_estimate(const Estimate& estimate, const std::string& unit, json::object& object) {
  const bool has_real = estimate.real.has_value(), has_prediction = estimate.predicted.has_value();
  const Usage real = estimate.real.value_or(Usage()), predicted = estimate.predicted.value_or(Usage());
  object["covered_hours"] = estimate.covered_hours;
  object[unit + "_hours"] = number_or_null(has_real, real.replica_hours);
  object["predicted_" + unit + "_hours"] = number_or_null(has_prediction, predicted.replica_hours);
  object["saving_share"] = number_or_null(has_prediction, estimate.saving_share());
  object["lower_bound"] = has_prediction ? json::value(estimate.is_lower_bound) : json::value();
  object["late_share"] = number_or_null(has_real, real.late_share);
  object["predicted_late_share"] = number_or_null(has_prediction && !estimate.may_be_late, predicted.late_share);
  object["in_total"] = estimate.meets_target();
  object["stuck"] = estimate.is_stuck;
  object["reason"] = has_prediction ? json::value() : json::value(estimate.reason);
  object["notes"] = json::array(estimate.notes.begin(), estimate.notes.end());
}

json::object group_json(const GroupResult& group, const Assumptions& assumptions) {
  json::object object;
  object["cluster"] = group.cluster;
  object["group"] = group.group;
  object["source"] = group.is_kafka ? "kafka" : "rocketmq";
  object["topics"] = json::array(group.topics.begin(), group.topics.end());
  add_estimate(group, "replica", object);
  object["rate_per_member"] = number_or_null(group.predicted.has_value(), group.rate.per_member);
  object["queues"] = number_or_null(group.predicted.has_value(), group.queues);
  object["step_s"] = group.grid.step_s();
  object["init_command"] = init_command(group, assumptions);
  return object;
}

json::object workload_json(const WorkloadResult& workload) {
  json::object object;
  object["namespace"] = workload.namespace_name;
  object["name"] = workload.name;
  object["groups"] = json::array(workload.groups.begin(), workload.groups.end());
  add_estimate(workload, "pod", object);
  for (const auto& [key, usage] :
       {std::pair{"core_hours", workload.real}, {"predicted_core_hours", workload.predicted}})
    object[key] =
        number_or_null(usage && workload.cores, usage ? usage->replica_hours * workload.cores.value_or(0) : 0);
  object["target_delay_s"] = number_or_null(workload.real.has_value(), workload.target_s);
  object["pinned"] = workload.is_pinned;
  object["applied"] = real_json(workload);
  return object;
}

std::vector<std::string> prediction_basis(const Survey& survey) {
  const Assumptions& assumed = survey.assumptions;
  const bool has_pods = !survey.workloads.empty();
  return {
      has_pods ? "A workload's pods are its largest group's members, divided by the trigger's consumersPerReplica. "
                 "Pods may have other work."
               : "A member of a group is not a pod, which can hold several and may have other work. For pod-hours, "
                 "pass your ScaledObjects with -f.",
      "Each group is simulated on its recorded arrivals, at the rate for each member that its history proves.",
      "A group has a prediction only if a replay at that rate reproduces its recorded waits.",
      "\"At least\" marks a group without a recorded backlog. Its members may be much faster; observe mode can tell.",
      "\"None proven\" does not promise an equal cost: for short, frequent batches, a delay target can cost more.",
      fmt::format("A message is late after {}{}, and a target allows that for 1 %. Bursts shorter than {} count as "
                  "longer and lower ones, which can hide cost and late messages.",
                  has_pods ? "its trigger's target, or else " : "", ms_text(assumed.target_delay_ms),
                  ms_text(shortest_burst_ms(longest_step_ms(survey)))),
      fmt::format("Assumed: a {} starts in {}, and a rebalance pauses the group for {}.{}", terms_of(survey).replica,
                  ms_text(assumed.startup_ms), ms_text(assumed.rebalance_pause_ms),
                  has_pods ? "" : " One member always runs."),
  };
}

// Within a verdict, the worst miss, the largest extra cost or the largest saving comes first.
std::pair<Verdict, double> real_rank(const WorkloadResult& applied) {
  const Verdict verdict = verdict_of(applied);
  if (verdict == Verdict::missed_target) return {verdict, -applied.real->late_share};
  return {verdict, verdict == Verdict::cost_more ? applied.real_saved_hours() : -applied.real_saved_hours()};
}

}  // namespace

void rank(Survey& survey) {
  const auto key = [](const Estimate& one, std::string_view place, std::string_view name) {
    return std::tuple(!one.predicted, !one.real, -one.saved_hours(), place, name);
  };
  std::ranges::sort(survey.groups, {}, [&](const GroupResult& one) { return key(one, one.cluster, one.group); });
  std::ranges::sort(survey.workloads, {},
                    [&](const WorkloadResult& one) { return key(one, one.namespace_name, one.name); });
  const auto others = std::ranges::stable_partition(survey.workloads,
                                                    [](const WorkloadResult& one) { return one.creation.has_value(); });
  std::ranges::sort(survey.workloads.begin(), others.begin(), {}, [](const WorkloadResult& one) {
    return std::tuple(real_rank(one), std::string_view(one.namespace_name), std::string_view(one.name));
  });
}

Terms terms_of(const Survey& survey) {
  if (survey.workloads.empty()) return {"group", "cluster", "member", "a delay target", "messages/s per member"};
  return {"workload", "namespace", "pod", "the ScaledObjects", "core-hours saved"};
}

std::vector<Row> rows_of(const Survey& survey) {
  std::vector<Row> rows;
  rows.reserve(survey.groups.size() + survey.workloads.size());
  for (const GroupResult& group : survey.groups) {
    rows.push_back({&group, group.group, group.cluster, init_command(group, survey.assumptions), group.rate.per_member,
                    group.predicted ? rate_text(group.rate) : "-"});
  }
  for (const WorkloadResult& workload : survey.workloads) {
    const double cores = workload.saved_hours() * workload.cores.value_or(0);
    rows.push_back({&workload, workload.name, workload.namespace_name,
                    "Groups: " + list_text(workload.groups, kListedNamesMax), cores,
                    workload.cores && workload.predicted ? hours_text(cores) : "-", workload.cores,
                    workload.creation ? &workload : nullptr});
  }
  return rows;
}

std::vector<Row> predicted_rows(const Survey& survey) {
  std::vector<Row> rows = rows_of(survey);
  std::erase_if(rows, [](const Row& row) { return row.applied != nullptr; });
  return rows;
}

Total total_of(const std::vector<Row>& rows) {
  Total total;
  double core_hours = 0;
  bool all_have_cores = true;
  for (const Row& row : rows) {
    const Estimate& estimate = *row.estimate;
    total.missing_target += estimate.misses_target() ? 1 : 0;
    total.maybe_late += estimate.might_miss_target() ? 1 : 0;
    if (!estimate.meets_target()) continue;
    ++total.rows;
    total.replica_hours += estimate.real->replica_hours;
    total.predicted_replica_hours += estimate.predicted->replica_hours;
    total.is_lower_bound |= estimate.is_lower_bound;
    all_have_cores &= row.cores.has_value();
    core_hours += estimate.real->replica_hours * row.cores.value_or(0);
    total.predicted_core_hours += estimate.predicted->replica_hours * row.cores.value_or(0);
  }
  if (total.rows > 0 && all_have_cores) total.core_hours = core_hours;
  return total;
}

std::string subject_text(const Survey& survey) {
  return plural(std::ssize(survey.groups) + std::ssize(survey.workloads), terms_of(survey).subject);
}

std::string headline(const Survey& survey) {
  const Total total = total_of(predicted_rows(survey));
  const std::string subject =
      fmt::format("{}{}", applied_among(survey.workloads).empty() ? "" : "other ", terms_of(survey).subject);
  if (total.rows + total.missing_target + total.maybe_late == 0)
    return fmt::format("The history supports no prediction for any {}.", subject);
  std::vector<std::string> others;
  if (total.missing_target > 0) others.push_back(plural(total.missing_target, subject) + " that would miss the target");
  if (total.maybe_late > 0) {
    others.push_back(others.empty() ? plural(total.maybe_late, subject) + " that might miss the target"
                                    : fmt::format("{} that might", total.maybe_late));
  }
  if (total.rows == 0) return fmt::format("The history shows only {}.", fmt::join(others, ", and "));
  const std::string sentence = total_sentence(survey, total);
  return others.empty() ? sentence : fmt::format("{} This leaves out {}.", sentence, fmt::join(others, ", and "));
}

std::string period_text(const Grid& grid) {
  const std::int64_t end_ms = grid.end_ms();
  return fmt::format("{} until {:%Y-%m-%d %H:%M} UTC", ms_text(end_ms - grid.start_ms), fmt::gmtime(end_ms / 1'000));
}

std::vector<std::string> basis_sentences(const Survey& survey) {
  if (applied_among(survey.workloads).empty()) return prediction_basis(survey);
  std::vector<std::string> sentences = real_basis_sentences();
  if (predicted_rows(survey).empty()) {
    sentences.push_back(
        fmt::format("A trigger without a delay target is measured against {}. Waits between two samples, which are {} "
                    "apart, are not seen.",
                    ms_text(survey.assumptions.target_delay_ms), ms_text(longest_step_ms(survey))));
    sentences.push_back(
        fmt::format("The predicted pod-hours are a simulation on the same arrivals, in which a pod starts in {}. They "
                    "change no other figure.",
                    ms_text(survey.assumptions.startup_ms)));
  } else {
    sentences.append_range(prediction_basis(survey));
  }
  return sentences;
}

std::string saving_text(const Estimate& estimate) {
  constexpr double kPinnedShareMax = 0.01;
  if (!estimate.predicted) return "-";
  const double share = estimate.saving_share();
  if (estimate.is_pinned && std::abs(share) <= kPinnedShareMax) return "pinned";
  if (share < 0 || !estimate.is_lower_bound) return share_saved_text(share);
  return share == 0 ? "none proven" : "at least " + percent_text(share);
}

std::string predicted_late_text(const Estimate& estimate) {
  if (estimate.is_stuck) return "stuck";
  if (estimate.might_miss_target()) return "unknown";
  return estimate.predicted ? percent_text(estimate.predicted->late_share) : "-";
}

std::vector<std::vector<std::string>> survey_rows(const Survey& survey) {
  const Terms terms = terms_of(survey);
  std::vector<std::vector<std::string>> table{{in_capitals(terms.place), in_capitals(terms.subject),
                                               in_capitals(terms.replica) + "-HOURS", "PREDICTED", "SAVING", "LATE",
                                               "PREDICTED LATE", in_capitals(terms.extra)}};
  for (const Row& row : predicted_rows(survey)) {
    const Estimate& one = *row.estimate;
    if (!one.real) continue;
    table.push_back({row.place, row.name, hours_text(one.real->replica_hours),
                     one.predicted ? hours_text(one.predicted->replica_hours) : "-", saving_text(one),
                     percent_text(one.real->late_share), predicted_late_text(one), row.extra_text});
  }
  return table;
}

std::vector<std::pair<std::string, std::vector<std::string>>> reason_sections(const Survey& survey,
                                                                              std::size_t names_max) {
  const auto lines = [&](bool lacks_result) {
    return lines_by_text(survey, names_max, [&](const Row& row) {
      const bool is_listed =
          !row.estimate->predicted && lacks_result == (row.applied != nullptr && !row.estimate->real);
      return is_listed ? std::vector{row.estimate->reason} : std::vector<std::string>();
    });
  };
  return {{"No result", lines(true)}, {"No prediction", lines(false)}};
}

std::vector<std::string> closing_lines(const Survey& survey) {
  std::vector<std::string> lines, commands;
  for (const GroupResult& group : survey.groups) {
    if (group.saved_hours() != 0) commands.push_back(init_command(group, survey.assumptions));
  }
  const auto notes_of = [](const Row& row) {
    return row.estimate->real ? row.estimate->notes : std::vector<std::string>();
  };
  for (const auto& [heading, reasons] : reason_sections(survey, kListedNamesMax))
    add_section(heading + ":", reasons, lines);
  add_section("Notes:", lines_by_text(survey, kListedNamesMax, notes_of), lines);
  add_section("What this rests on:", basis_sentences(survey), lines);
  add_section("Next, with your HOST and NAME, in the order of the table:", commands, lines);
  return lines;
}

json::object survey_json(const Survey& survey) {
  const Total total = total_of(rows_of(survey));
  const auto seconds = [](std::int64_t ms) { return static_cast<double>(ms) / 1'000; };
  const bool has_pods = !survey.workloads.empty();
  const std::string hours = has_pods ? "pod_hours" : "replica_hours";
  json::object object;
  object["start_ms"] = survey.grid.start_ms;
  object["end_ms"] = survey.grid.end_ms();
  object["step_s"] = seconds(longest_step_ms(survey));
  object["target_delay_s"] = survey.assumptions.target_s();
  object["startup_s"] = seconds(survey.assumptions.startup_ms);
  object["rebalance_pause_s"] = seconds(survey.assumptions.rebalance_pause_ms);
  object[hours] = number_or_null(total.rows > 0, total.replica_hours);
  object["predicted_" + hours] = number_or_null(total.rows > 0, total.predicted_replica_hours);
  if (has_pods) {
    object["core_hours"] = number_or_null(total.core_hours.has_value(), total.core_hours.value_or(0));
    object["predicted_core_hours"] = number_or_null(total.core_hours.has_value(), total.predicted_core_hours);
    object["applied"] = real_total_json(applied_among(survey.workloads));
  }
  object["warnings"] = json::array(survey.warnings.begin(), survey.warnings.end());
  json::array rows;
  for (const GroupResult& group : survey.groups) rows.push_back(group_json(group, survey.assumptions));
  for (const WorkloadResult& workload : survey.workloads) rows.push_back(workload_json(workload));
  object[has_pods ? "workloads" : "groups"] = std::move(rows);
  return object;
}

}  // namespace gantry::survey

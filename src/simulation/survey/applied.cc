#include "survey/applied.h"

#include <algorithm>
#include <array>

#include "base/duration.h"
#include "base/words.h"

namespace gantry::survey {
namespace {

constexpr double kUnchangedShareMax = 0.01;  // Rolling updates alone add about this much.

struct VerdictWords {
  const char* name;  // in JSON
  const char* text;
  const char* style;
};

VerdictWords words_of(Verdict verdict) {
  constexpr std::array<VerdictWords, 5> kWords = {{{"missed_target", "Missed target", "verdict late"},
                                                   {"cost_more", "Cost more", "verdict late"},
                                                   {"saved", "Saved", "verdict saved"},
                                                   {"met_target", "Met target", "verdict"},
                                                   {"unknown", "Unknown", "verdict"}}};
  return kWords.at(static_cast<std::size_t>(verdict));
}

bool costs_more(const WorkloadResult& applied) { return applied.real_saving_share() < -kUnchangedShareMax; }

std::string workloads_text(std::int64_t count) { return plural(count, "workload"); }
const char* its_or_their(std::int64_t count) { return count == 1 ? "its" : "their"; }

std::string real_saving_sentence(const RealTotal& total) {
  const std::string subject =
      fmt::format("{} that met {} target", workloads_text(total.workloads), its_or_their(total.workloads));
  if (total.saved_hours() <= 0) {
    return fmt::format("Scaling used {} pod-hours instead of {} in {}.", hours_text(total.pod_hours),
                       hours_text(total.earlier_pod_hours), subject);
  }
  const double cores = total.saved_core_hours.value_or(0);
  return fmt::format("Scaling saved {} of {} pod-hours ({}){} in {}.", hours_text(total.saved_hours()),
                     hours_text(total.earlier_pod_hours), percent_text(total.saving_share()),
                     cores > 0 ? fmt::format(", or {} core-hours,", hours_text(cores)) : "", subject);
}

// The columns of the table, without values.
struct RealColumns {
  Cell verdict{"Result"};
  Cell earlier_size{"Size when created"};
  Cell peak_size{"Peak size"};
  Cell earlier_hours{"Pod-hours unscaled"};
  Cell hours{"As it ran"};
  Cell saving{"Saving", 0, "-", "saving"};
  Cell late{"Late"};
  Cell target{"Target"};
  Cell predicted{"Predicted pod-hours"};

  std::vector<Cell> all() const {
    return {verdict, earlier_size, peak_size, earlier_hours, hours, saving, late, target, predicted};
  }
};

void fill_cell(Cell& cell, double key, std::string text) {
  cell.key = key;
  cell.text = std::move(text);
}

}  // namespace

Verdict verdict_of(const WorkloadResult& applied) {
  if (!applied.real) return Verdict::unknown;
  if (applied.was_late()) return Verdict::missed_target;
  if (costs_more(applied)) return Verdict::cost_more;
  return applied.real_saving_share() > kUnchangedShareMax ? Verdict::saved : Verdict::met_target;
}

bool is_in_real_total(const WorkloadResult& workload) { return workload.earlier_pod_hours && !workload.was_late(); }

AppliedWorkloads applied_among(const std::vector<WorkloadResult>& workloads) {
  AppliedWorkloads applied;
  for (const WorkloadResult& workload : workloads) {
    if (workload.creation) applied.push_back(&workload);
  }
  return applied;
}

RealTotal real_total_of(const AppliedWorkloads& applied) {
  RealTotal total;
  double saved_core_hours = 0;
  bool all_have_cores = true;
  for (const WorkloadResult* workload : applied) {
    total.with_figures += workload->real ? 1 : 0;
    total.missed_target += workload->was_late() ? 1 : 0;
    total.cost_more += costs_more(*workload) ? 1 : 0;
    if (!is_in_real_total(*workload)) continue;
    ++total.workloads;
    total.earlier_pod_hours += *workload->earlier_pod_hours;
    total.pod_hours += workload->real->replica_hours;
    saved_core_hours += workload->real_saved_hours() * workload->cores.value_or(0);
    all_have_cores &= workload->cores.has_value();
  }
  if (total.workloads > 0 && all_have_cores) total.saved_core_hours = saved_core_hours;
  return total;
}

std::string real_headline(const AppliedWorkloads& applied) {
  const RealTotal total = real_total_of(applied);
  if (total.with_figures == 0) return "The history shows no result for any applied ScaledObject.";
  std::vector<std::string> sentences;
  if (total.workloads > 0) sentences.push_back(real_saving_sentence(total));
  if (const std::int64_t count = total.missed_target; count > 0)
    sentences.push_back(fmt::format("{} missed {} target.", workloads_text(count), its_or_their(count)));
  if (const std::int64_t count = total.cost_more; count > 0)
    sentences.push_back(fmt::format("{} cost more than without scaling.", workloads_text(count)));
  if (sentences.empty())
    return fmt::format("{} met {} target.", workloads_text(total.with_figures), its_or_their(total.with_figures));
  return fmt::format("{}", fmt::join(sentences, " "));
}

std::string real_omissions(const AppliedWorkloads& applied) {
  const RealTotal total = real_total_of(applied);
  std::vector<std::string> sentences;
  if (const std::int64_t count = total.with_figures - total.workloads - total.missed_target; count > 0) {
    sentences.push_back(
        fmt::format("The saving is unknown for {} that met {} target.", workloads_text(count), its_or_their(count)));
  }
  if (const std::int64_t count = std::ssize(applied) - total.with_figures; count > 0 && total.with_figures > 0)
    sentences.push_back(fmt::format("The history shows no result for {}.", workloads_text(count)));
  return fmt::format("{}", fmt::join(sentences, " "));
}

std::vector<std::string> real_basis_sentences() {
  return {
      "The results are recorded figures, from the time since each ScaledObject was created.",
      "\"Unscaled\" keeps the size that a workload had when its object was created. If its load has fallen since, that "
      "overstates the saving; compare the peak size.",
      "A workload misses its target if over 1 % of its messages waited longer, or if its group has stopped committing. "
      "The total leaves it out.",
      "Pods are counted by their group's members, so those that are still starting are missing. Pod-hours save money "
      "only if nodes are removed.",
  };
}

std::vector<Cell> real_cells(const WorkloadResult& applied) {
  RealColumns columns;
  const Verdict verdict = verdict_of(applied);
  fill_cell(columns.verdict, -static_cast<double>(verdict), words_of(verdict).text);
  columns.verdict.style = words_of(verdict).style;
  if (const auto size = applied.creation->replicas) fill_cell(columns.earlier_size, *size, grouped(*size));
  fill_cell(columns.peak_size, applied.peak_replicas, fmt::format("{:.0f}", applied.peak_replicas));
  fill_cell(columns.hours, applied.real->replica_hours, hours_text(applied.real->replica_hours));
  if (const auto hours = applied.earlier_pod_hours) {
    fill_cell(columns.earlier_hours, *hours, hours_text(*hours));
    fill_cell(columns.saving, applied.real_saving_share(), share_saved_text(applied.real_saving_share()));
  }
  fill_cell(columns.late, applied.real->late_share, percent_text(applied.real->late_share));
  if (applied.was_late()) columns.late.style = "late";
  fill_cell(columns.target, applied.target_s, duration_text(applied.target_s));
  if (const auto& predicted = applied.predicted) {
    fill_cell(columns.predicted, predicted->replica_hours,
              (applied.is_lower_bound ? "at most " : "") + hours_text(predicted->replica_hours));
  }
  return columns.all();
}

std::vector<Cell> real_total_cells(const RealTotal& total) {
  RealColumns columns;
  for (Cell* blank : {&columns.verdict, &columns.earlier_size, &columns.peak_size, &columns.late, &columns.target,
                      &columns.predicted})
    blank->text.clear();
  columns.earlier_hours.text = hours_text(total.earlier_pod_hours);
  columns.hours.text = hours_text(total.pod_hours);
  columns.saving.text = share_saved_text(total.saving_share());
  return columns.all();
}

std::vector<std::vector<std::string>> real_table(const AppliedWorkloads& applied) {
  std::vector<std::vector<std::string>> table{{"NAMESPACE", "WORKLOAD"}};
  for (const Cell& column : RealColumns().all()) table.front().push_back(in_capitals(column.heading));
  const auto add_row = [&](std::vector<std::string> row, const std::vector<Cell>& cells) {
    for (const Cell& cell : cells) row.push_back(cell.text);
    table.push_back(std::move(row));
  };
  for (const WorkloadResult* workload : applied) {
    if (workload->real) add_row({workload->namespace_name, workload->name}, real_cells(*workload));
  }
  if (const RealTotal total = real_total_of(applied); total.workloads > 1)
    add_row({"", fmt::format("Total of {}", total.workloads)}, real_total_cells(total));
  return table;
}

boost::json::value real_json(const WorkloadResult& workload) {
  if (!workload.creation) return nullptr;
  const Creation& creation = *workload.creation;
  const bool has_saving = workload.earlier_pod_hours.has_value();
  boost::json::object object;
  object["result"] = words_of(verdict_of(workload)).name;
  object["created_ms"] = creation.at_ms;
  object["size_when_created"] = number_or_null(creation.replicas.has_value(), creation.replicas.value_or(0));
  object["peak_size"] = number_or_null(workload.real.has_value(), workload.peak_replicas);
  object["unscaled_pod_hours"] = number_or_null(has_saving, workload.earlier_pod_hours.value_or(0));
  object["saving_share"] = number_or_null(has_saving, workload.real_saving_share());
  object["in_total"] = is_in_real_total(workload);
  object["reason"] = nullptr;
  if (!has_saving) object["reason"] = workload.real ? workload.no_saving_reason : workload.reason;
  return object;
}

boost::json::value real_total_json(const AppliedWorkloads& applied) {
  if (applied.empty()) return nullptr;
  const RealTotal total = real_total_of(applied);
  boost::json::object object;
  object["workloads_in_total"] = total.workloads;
  object["unscaled_pod_hours"] = number_or_null(total.workloads > 0, total.earlier_pod_hours);
  object["pod_hours"] = number_or_null(total.workloads > 0, total.pod_hours);
  object["saving_share"] = number_or_null(total.workloads > 0, total.saving_share());
  object["saved_core_hours"] = number_or_null(total.saved_core_hours.has_value(), total.saved_core_hours.value_or(0));
  object["missed_target"] = total.missed_target;
  object["cost_more"] = total.cost_more;
  return object;
}

}  // namespace gantry::survey

#include "survey/applied_page.h"

#include <cmath>

#include "base/words.h"
#include "survey/applied.h"
#include "survey/page_parts.h"

namespace gantry::survey {
namespace {

constexpr std::size_t kChartsOfOneKindMax = 4;

std::string real_cards(const RealTotal& total) {
  std::string cards;
  if (total.workloads > 0) {
    const double saved = total.saved_hours();
    cards += card(saved < 0 ? "Extra cost" : "Saving", percent_text(std::abs(total.saving_share())),
                  fmt::format("{} pod-hours in {}", hours_text(std::abs(saved)), plural(total.workloads, "workload")),
                  saved < 0 ? "late" : "saved");
    cards += card("Pod-hours as it ran", hours_text(total.pod_hours),
                  fmt::format("instead of {} without scaling", hours_text(total.earlier_pod_hours)));
  }
  const auto count_card = [&](std::string_view label, std::int64_t count, std::string_view detail) {
    return card(label, fmt::format("{} of {}", grouped(count), grouped(total.with_figures)), detail,
                count > 0 ? "late" : "");
  };
  cards += count_card("Missed their target", total.missed_target, "with over 1 % of their messages late");
  if (total.workloads > 0 || total.cost_more > 0)
    cards += count_card("Cost more", total.cost_more, "than at their size when scaling began");
  return "<div class=\"cards\">\n" + cards + "</div>\n";
}

std::string real_chart(const Row& row) {
  const WorkloadResult& workload = *row.applied;
  std::string sentence = hours_text(workload.real->replica_hours) + " pod-hours";
  if (workload.earlier_pod_hours) sentence += " instead of " + hours_text(*workload.earlier_pod_hours);
  sentence += fmt::format(", with <b class=\"{}\">{} late</b>.", workload.was_late() ? "late" : "saved",
                          percent_text(workload.real->late_share));
  return chart_section(row, sentence, [&](const ChartPoint& point) {
    const double unscaled = workload.earlier_pod_hours ? *workload.creation->replicas : point.replicas;
    return ChartValues{unscaled, point.replicas, point.has_late_messages};
  });
}

// The first rows whose verdict lies in this range.
std::string real_charts(std::string_view heading, const std::vector<TableRow>& rows, Verdict first, Verdict last) {
  std::string sections;
  std::size_t count = 0;
  for (const TableRow& one : rows) {
    const Verdict verdict = verdict_of(*one.row->applied);
    if (verdict >= first && verdict <= last && ++count <= kChartsOfOneKindMax) sections += real_chart(*one.row);
  }
  return chart_grid(heading, {"Size when the object was created", "Pods as it ran", true}, sections);
}

}  // namespace

std::string applied_sections(const Survey& survey) {
  const std::vector<Row> rows = rows_of(survey);
  std::vector<TableRow> table;
  for (const Row& row : rows) {
    if (row.applied != nullptr && row.applied->real)
      table.push_back({&row, real_cells(*row.applied), is_in_real_total(*row.applied)});
  }
  if (table.empty()) return {};
  const RealTotal total = real_total_of(applied_among(survey.workloads));
  return real_cards(total) +
         "<p class=\"quiet intro\">These figures were recorded, not simulated. They compare each workload with its "
         "size "
         "when its ScaledObject was created. A message is late if it waited longer than the workload's target.</p>\n" +
         table_section("results", terms_of(survey), table, real_total_cells(total)) +
         real_charts("Workloads that need attention", table, Verdict::missed_target, Verdict::cost_more) +
         real_charts("The largest savings", table, Verdict::saved, Verdict::saved);
}

}  // namespace gantry::survey

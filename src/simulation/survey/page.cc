#include "survey/page.h"

#include <algorithm>
#include <cmath>

#include "survey/applied.h"
#include "survey/applied_page.h"
#include "survey/page_parts.h"

namespace gantry::survey {
namespace {

constexpr std::size_t kChartsMax = 6;

std::string cards(const Survey& survey, const std::vector<Row>& rows, const Terms& terms) {
  const Total total = total_of(rows);
  if (total.replica_hours == 0) return {};
  const double hours = static_cast<double>(survey.grid.points - 1) * survey.grid.step_s() / 3'600;
  const auto usage_card = [&](std::string_view label, double replica_hours) {
    return card(label, hours_text(replica_hours),
                fmt::format("{0}-hours, or {1} {0}s on average", terms.replica, hours_text(replica_hours / hours)));
  };
  const double saved = total.saved_hours();
  const char* saving_label = total.is_lower_bound ? "Saving, at least" : "Saving";
  std::int64_t late_today = 0, newly_late = 0;
  for (const Row& row : rows) {
    const bool is_late = row.estimate->was_late();
    late_today += is_late ? 1 : 0;
    newly_late += !is_late && row.estimate->misses_target() ? 1 : 0;
  }
  std::string late_detail = "with over 1 % of their messages late";
  if (newly_late > 0) late_detail += fmt::format("; {} met it as it ran", newly_late);
  if (total.maybe_late > 0) late_detail += fmt::format("; {} more might miss it", total.maybe_late);
  return "<div class=\"cards\">\n" +
         card(saved < 0 ? "Extra cost" : saving_label, percent_text(std::abs(saved) / total.replica_hours),
              fmt::format("{} {}-hours", hours_text(std::abs(saved)), terms.replica), saved > 0 ? "saved" : "") +
         usage_card("As it ran", total.replica_hours) +
         usage_card(fmt::format("With {}", terms.policy), total.predicted_replica_hours) +
         card(with_capital(terms.subject) + "s that miss the target",
              fmt::format("{} → {}", late_today, total.missing_target), late_detail) +
         "</div>\n";
}

std::string charts(const std::vector<Row>& rows, const Terms& terms) {
  std::string sections;
  std::size_t count = 0;
  for (const Row& row : rows) {
    const Estimate& one = *row.estimate;
    if (one.saved_hours() <= 0 || !one.meets_target() || ++count > kChartsMax) continue;
    const std::string sentence =
        fmt::format("Saves <b class=\"saved\">{}</b>: {} {}-hours instead of {}.", saving_text(one),
                    hours_text(one.predicted->replica_hours), terms.replica, hours_text(one.real->replica_hours));
    sections += chart_section(
        row, sentence, [](const ChartPoint& point) { return ChartValues{point.replicas, point.predicted_replicas}; });
  }
  return chart_grid("The largest savings",
                    {with_capital(terms.replica) + "s as it ran", fmt::format("With {}", terms.policy)}, sections);
}

std::vector<Cell> number_cells(const Row& row, const Terms& terms) {
  const Estimate& one = *row.estimate;
  const Usage real = *one.real, predicted = one.predicted.value_or(Usage());
  const auto if_predicted = [&](double hours) { return one.predicted ? hours_text(hours) : "-"; };
  return {
      {with_capital(terms.replica) + "-hours", real.replica_hours, hours_text(real.replica_hours)},
      {"Predicted", predicted.replica_hours, if_predicted(predicted.replica_hours)},
      {"Hours saved", one.saved_hours(), if_predicted(one.saved_hours())},
      {"Saving", one.saving_share(), saving_text(one), "saving"},
      {"Late", real.late_share, percent_text(real.late_share), one.was_late() ? "late" : ""},
      {"Predicted late", predicted.late_share, predicted_late_text(one),
       one.misses_target() || one.might_miss_target() ? "late" : ""},
      {with_capital(terms.extra), row.extra, row.extra_text},
  };
}

// The columns of number_cells().
std::vector<Cell> total_cells(const Total& total, const Terms& terms) {
  const double share = total.replica_hours > 0 ? total.saved_hours() / total.replica_hours : 0;
  return {
      {with_capital(terms.replica) + "-hours", 0, hours_text(total.replica_hours)},
      {"Predicted", 0, hours_text(total.predicted_replica_hours)},
      {"Hours saved", 0, hours_text(total.saved_hours())},
      {"Saving", 0, (total.is_lower_bound && share > 0 ? "at least " : "") + share_saved_text(share), "saving"},
      {"Late", 0, ""},
      {"Predicted late", 0, ""},
      {with_capital(terms.extra), 0,
       total.core_hours ? hours_text(*total.core_hours - total.predicted_core_hours) : ""},
  };
}

std::string predicted_sections(const Survey& survey, const std::vector<Row>& rows) {
  const Terms terms = terms_of(survey);
  std::vector<TableRow> table;
  for (const Row& row : rows) {
    if (row.estimate->real) table.push_back({&row, number_cells(row, terms), row.estimate->meets_target()});
  }
  return cards(survey, rows, terms) +
         "<p class=\"quiet intro\">With a delay target, Gantry adds and removes consumers so that messages wait no "
         "longer than the target. These figures are a simulation on the recorded traffic.</p>\n" +
         charts(rows, terms) + table_section("groups", terms, table, total_cells(total_of(rows), terms));
}

}  // namespace

std::string survey_html(const Survey& survey) {
  const AppliedWorkloads applied = applied_among(survey.workloads);
  const std::vector<Row> predicted = predicted_rows(survey);
  std::string body = fmt::format("<p class=\"quiet\">Gantry survey of {} &middot; {} &middot; {}</p>\n<h1>{}</h1>\n",
                                 subject_text(survey), html_text(survey.origin), period_text(survey.grid),
                                 html_text(applied.empty() ? headline(survey) : real_headline(applied)));
  if (const std::string omissions = real_omissions(applied); !omissions.empty())
    body += fmt::format("<p class=\"caveat\">{}</p>\n", html_text(omissions));
  for (const std::string& warning : survey.warnings)
    body += fmt::format("<p class=\"caveat\"><b class=\"late\">Warning:</b> {}</p>\n", html_text(warning));
  body += applied_sections(survey);
  if (!applied.empty() && !predicted.empty())
    body += fmt::format("<h2 class=\"second\">{}</h2>\n", html_text(headline(survey)));
  if (!predicted.empty()) body += predicted_sections(survey, predicted);
  for (const auto& [heading, lines] : reason_sections(survey, kAllNames)) body += list_section(heading, lines);
  return page_with(body + list_section("What this rests on", basis_sentences(survey)));
}

}  // namespace gantry::survey

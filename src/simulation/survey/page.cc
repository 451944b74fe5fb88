#include "survey/page.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <cmath>

#include "base/escape.h"
#include "simulator/html.h"

namespace gantry::survey {
namespace {

constexpr std::size_t kChartsMax = 6;

constexpr std::string_view kSurveyStyle = R"(
:root { --blue: #2f81f7; --green: #2da44e; } body { max-width: 1120px; overflow-wrap: anywhere; }
h1 { font-size: 26px; line-height: 1.25; margin: 6px 0 20px; } h2 { font-size: 18px; margin: 36px 0 8px; }
h3 { font-size: 16px; margin: 0; } p { margin: 4px 0; } ul { margin: 0; padding-left: 20px; }
small, .quiet { opacity: .72; font-weight: 400; } td small { display: block; }
.cards { display: grid; gap: 14px; grid-template-columns: repeat(auto-fit, minmax(min(220px, 100%), 1fr)); }
.charts { display: grid; gap: 14px; grid-template-columns: repeat(auto-fill, minmax(min(440px, 100%), 1fr)); }
.cards div { border: 1px solid #8884; border-radius: 10px; padding: 14px 16px; break-inside: avoid; }
.cards b { display: block; font-size: 28px; line-height: 1.3; } .saved { color: var(--green); }
.late { color: #d9730d; font-weight: 600; }
table { overflow-wrap: normal; } td { vertical-align: top; }
th { font-size: 13px; vertical-align: bottom; } td { white-space: nowrap; }
th.text, td.text { text-align: left; white-space: normal; }
td:first-child { min-width: 160px; overflow-wrap: anywhere; }
th button { all: unset; cursor: pointer; } th button:focus-visible { outline: 2px solid var(--blue); }
th[aria-sort=descending] button::after { content: " \2193"; } th[aria-sort=ascending] button::after { content: " \2191"; }
summary { cursor: pointer; } code { display: block; font-size: 12px; margin: 6px 0; user-select: all; }
svg { margin-top: 8px; }
path.real { stroke: #7d8590; } path.predicted { stroke: var(--blue); } path.between { fill: #2da44e26; }
.legend { margin-bottom: 10px; } .legend span { margin-right: 18px; }
.legend i { display: inline-block; width: 16px; margin-right: 6px; vertical-align: middle; border-top: 3px solid; }
@media screen and (max-width: 900px) {
  h1 { font-size: 20px; } table, thead, tbody { display: block; }
  thead tr { display: flex; flex-wrap: wrap; gap: 6px; padding: 6px 2px; }
  th { border: 1px solid #8884; border-radius: 14px; padding: 3px 10px; }
  tbody tr { display: grid; grid-template-columns: repeat(3, 1fr); border-bottom: 1px solid #8884; padding: 8px 0; }
  td { border: 0; padding: 3px 6px 3px 0; text-align: left; white-space: normal; overflow-wrap: anywhere; }
  td:first-child { grid-column: 1 / -1; order: -2; font-weight: 600; } td.saving { order: -1; font-weight: 600; }
  td[data-label]::before { content: attr(data-label); display: block; font-size: 12px; font-weight: 400; opacity: .72; }
}
@media screen and (max-width: 520px) { text { font-size: 18px; } }
@media print {
  :root { font-size: 12px; } h1 { font-size: 20px; }
  .cards { grid-template-columns: repeat(4, 1fr); } .cards b { font-size: 20px; } .hint { display: none; }
  .charts { grid-template-columns: 1fr 1fr; } text { font-size: 16px; } h2, .legend { break-after: avoid; }
  tr { break-inside: avoid; } th { font-size: 10px; }
  th, td { padding: 4px; white-space: normal; } td:first-child { min-width: 110px; } td.text { overflow-wrap: anywhere; }
}
)";

constexpr std::string_view kSurveyEnd = R"(<script>
const headings = [...document.querySelectorAll('#groups th')];
headings.forEach((heading, column) => heading.addEventListener('click', () => {
  const isText = heading.classList.contains('text');
  const before = heading.getAttribute('aria-sort');
  const ascending = before ? before === 'descending' : isText;
  headings.forEach((one) => one.removeAttribute('aria-sort'));
  heading.setAttribute('aria-sort', ascending ? 'ascending' : 'descending');
  const body = document.querySelector('#groups tbody');
  const key = (row) => row.cells[column].dataset.key;
  const compare = (a, b) => (isText ? key(a).localeCompare(key(b)) : key(a) - key(b));
  body.append(...[...body.rows].sort((a, b) => (ascending ? compare(a, b) : compare(b, a))));
}));
</script></body></html>
)";

constexpr double kPlotHeight = 148;

std::string html_text(std::string_view text) { return simulator::escape_html(escape_line(text)); }

std::string with_capital(std::string_view text) { return in_capitals(text.substr(0, 1)) + std::string(text.substr(1)); }

std::string card(std::string_view label, std::string_view figure, std::string_view detail, bool is_saving = false) {
  return fmt::format("<div>{}<b{}>{}</b><small>{}</small></div>\n", label, is_saving ? R"( class="saved")" : "", figure,
                     detail);
}

std::string cards(const Survey& survey, const std::vector<Row>& rows, const Terms& terms) {
  const Total total = total_of(survey);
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
    if (!row.estimate->predicted) continue;
    const bool is_late = row.estimate->real->late_share > kLateShareMax;
    late_today += is_late ? 1 : 0;
    newly_late += !is_late && row.estimate->misses_target() ? 1 : 0;
  }
  std::string late_detail = "with over 1 % of their messages late";
  if (newly_late > 0) late_detail += fmt::format("; {} met it as it ran", newly_late);
  if (total.maybe_late > 0) late_detail += fmt::format("; {} more might miss it", total.maybe_late);
  return "<div class=\"cards\">\n" +
         card(saved < 0 ? "Extra cost" : saving_label, percent_text(std::abs(saved) / total.replica_hours),
              fmt::format("{} {}-hours", hours_text(std::abs(saved)), terms.replica), saved > 0) +
         usage_card("As it ran", total.replica_hours) +
         usage_card(fmt::format("With {}", terms.policy), total.predicted_replica_hours) +
         card(with_capital(terms.subject) + "s that miss the target",
              fmt::format("{} &rarr; {}", late_today, total.missing_target), late_detail) +
         "</div>\n";
}

std::vector<simulator::Tick> date_ticks(const Grid& grid) {
  constexpr std::int64_t kDatesFromMs = 3 * 86'400'000;
  const std::int64_t length_ms = grid.time_ms(grid.points - 1) - grid.start_ms;
  std::vector<simulator::Tick> ticks;
  for (const double part : {0.0, 0.5, 1.0}) {
    const auto time = fmt::gmtime((grid.start_ms + std::llround(part * static_cast<double>(length_ms))) / 1'000);
    ticks.push_back(
        {part, length_ms < kDatesFromMs ? fmt::format("{:%b %d %H:%M}", time) : fmt::format("{:%b %d}", time)});
  }
  return ticks;
}

// Two lines and the area between them, for each run of covered points.
std::string chart_svg(const Estimate& group) {
  double peak = 0;
  for (const auto& point : group.chart) {
    if (point) peak = std::max({peak, point->replicas, point->predicted_replicas});
  }
  const simulator::Plot plot{kPlotHeight, simulator::round_axis_top(peak * 1.05)};
  const auto at = [&](std::size_t i, double value) {
    const double part = (static_cast<double>(i) + 0.5) / static_cast<double>(group.chart.size());
    return fmt::format("{:.1f} {:.1f} ", simulator::Plot::x(part), plot.y(value));
  };
  std::string paths;
  for (std::size_t i = 0; i < group.chart.size(); ++i) {
    std::string real, predicted, saved_backwards;
    for (; i < group.chart.size() && group.chart[i]; ++i) {
      const ChartPoint& point = *group.chart[i];
      real += at(i, point.replicas);
      predicted += at(i, point.predicted_replicas);
      saved_backwards.insert(0, at(i, std::min(point.replicas, point.predicted_replicas)));
    }
    if (real.empty()) continue;
    paths += fmt::format(R"(<path class="between" d="M{0}{2}Z"/><path class="real" d="M{0}"/>)"
                         R"(<path class="predicted" d="M{1}"/>)",
                         real, predicted, saved_backwards);
  }
  return plot.start_svg("Real and predicted replicas", date_ticks(group.grid)) + paths + "</svg>";
}

// The swatches are borders, because browsers print no backgrounds.
std::string charts(const std::vector<Row>& rows, const Terms& terms) {
  std::string sections;
  std::size_t count = 0;
  for (const Row& row : rows) {
    const Estimate& one = *row.estimate;
    if (one.saved_hours() <= 0 || !one.meets_target() || ++count > kChartsMax) continue;
    sections += fmt::format(
        "<section><h3>{} <small>{}</small></h3>\n<p>Saves <b class=\"saved\">{}</b>: {} {}-hours instead of {}.</p>\n"
        "{}</section>\n",
        html_text(row.name), html_text(row.place), saving_text(one), hours_text(one.predicted->replica_hours),
        terms.replica, hours_text(one.real->replica_hours), chart_svg(one));
  }
  if (sections.empty()) return {};
  return fmt::format(R"(<h2>The largest savings</h2>
<p class="legend"><span><i style="border-color: #7d8590"></i>{}s as it ran</span>
<span><i style="border-color: #2f81f7"></i>With {}</span>
<span><i style="border-top: 12px solid #2da44e26"></i>Saved</span></p>
<div class="charts">{}</div>
)",
                     with_capital(terms.replica), terms.policy, sections);
}

struct Cell {
  std::string heading;
  double key = 0;
  std::string text;
  std::string_view style{};
};

std::vector<Cell> number_cells(const Row& row, const Terms& terms) {
  const Estimate& one = *row.estimate;
  const Usage &real = *one.real, &predicted = *one.predicted;
  return {
      {with_capital(terms.replica) + "-hours", real.replica_hours, hours_text(real.replica_hours)},
      {"Predicted", predicted.replica_hours, hours_text(predicted.replica_hours)},
      {"Hours saved", one.saved_hours(), hours_text(one.saved_hours())},
      {"Saving", one.saving_share(), saving_text(one), "saving"},
      {"Late", real.late_share, percent_text(real.late_share), real.late_share > kLateShareMax ? "late" : ""},
      {"Predicted late", predicted.late_share, predicted_late_text(one), one.meets_target() ? "" : "late"},
      {with_capital(terms.extra), row.extra, row.extra_text},
  };
}

// On a narrow screen, each row becomes a block whose cells show their headings.
std::string table_row(const Row& row, const Terms& terms) {
  std::string notes;
  for (const std::string& note : row.estimate->notes) notes += fmt::format("<small>{}</small>", html_text(note));
  std::string cells =
      fmt::format(R"(<td class="text" data-key="{0}"><details><summary>{0}</summary><code>{1}</code></details>{2}</td>)"
                  R"(<td class="text" data-label="{4}" data-key="{3}">{3}</td>)",
                  html_text(row.name), html_text(row.detail), notes, html_text(row.place), with_capital(terms.place));
  for (const Cell& cell : number_cells(row, terms)) {
    cells += fmt::format(R"(<td class="{}" data-label="{}" data-key="{:.6g}">{}</td>)", cell.style, cell.heading,
                         cell.key, cell.text);
  }
  return "<tr>" + cells + "</tr>\n";
}

std::string group_table(const std::vector<Row>& rows, const Terms& terms) {
  if (rows.empty() || !rows.front().estimate->predicted) return {};
  std::string headings, body;
  for (const Cell& cell : number_cells(rows.front(), terms)) {
    headings += fmt::format("<th{}><button>{}</button></th>",
                            cell.heading == "Hours saved" ? R"( aria-sort="descending")" : "", cell.heading);
  }
  for (const Row& row : rows) {
    if (row.estimate->predicted) body += table_row(row, terms);
  }
  return fmt::format(R"(<h2>{0}s</h2>
<p class="quiet hint">Select a heading to sort, or a name to see more.</p>
<div class="scroll"><table id="groups"><thead><tr>
<th class="text"><button>{0}</button></th><th class="text"><button>{1}</button></th>
{2}
</tr></thead><tbody>
{3}</tbody></table></div>
)",
                     with_capital(terms.subject), with_capital(terms.place), headings, body);
}

std::string list_section(std::string_view heading, const std::vector<std::string>& items) {
  if (items.empty()) return {};
  std::string list = fmt::format("<h2>{}</h2><ul>\n", heading);
  for (const std::string& item : items) list += fmt::format("<li>{}</li>\n", html_text(item));
  return list + "</ul>\n";
}

}  // namespace

std::string survey_html(const Survey& survey) {
  const std::vector<Row> rows = rows_of(survey);
  const Terms terms = terms_of(survey);
  std::string page = simulator::html_head("Consumer group survey", kSurveyStyle);
  page += fmt::format("<p class=\"quiet\">Gantry survey of {} &middot; {} &middot; {}</p>\n<h1>{}</h1>\n",
                      subject_text(survey), html_text(survey.origin), period_text(survey.grid),
                      html_text(headline(survey)));
  page += cards(survey, rows, terms);
  page +=
      "<p class=\"quiet\" style=\"margin-top: 12px\">With a delay target, Gantry adds and removes consumers so that "
      "messages wait no longer than the target. These figures are a simulation on the recorded traffic.</p>\n";
  page += list_section("Warnings", survey.warnings) + charts(rows, terms) + group_table(rows, terms);
  page +=
      list_section("No prediction", reason_lines(survey)) + list_section("What this rests on", basis_sentences(survey));
  return page + std::string(kSurveyEnd);
}

}  // namespace gantry::survey

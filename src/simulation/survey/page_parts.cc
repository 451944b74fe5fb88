#include "survey/page_parts.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <cmath>

#include "base/escape.h"
#include "base/words.h"
#include "simulator/html.h"

namespace gantry::survey {
namespace {

constexpr std::string_view kSurveyStyle = R"(
:root { --blue: #2f81f7; --green: #2da44e; } body { max-width: 1120px; overflow-wrap: anywhere; }
h1 { font-size: 26px; line-height: 1.25; margin: 6px 0 20px; } h2 { font-size: 18px; margin: 36px 0 8px; }
h3 { font-size: 16px; margin: 0; } p { margin: 4px 0; } ul { margin: 0; padding-left: 20px; }
small, .quiet { opacity: .72; font-weight: 400; } td small { display: block; }
.cards { display: grid; gap: 14px; grid-template-columns: repeat(auto-fit, minmax(min(220px, 100%), 1fr)); }
.charts { display: grid; gap: 14px; grid-template-columns: repeat(auto-fill, minmax(min(440px, 100%), 1fr)); }
.cards div { border: 1px solid #8884; border-radius: 10px; padding: 14px 16px; break-inside: avoid; }
.cards b { display: block; font-size: 28px; line-height: 1.3; } .saved { color: var(--green); }
.late { color: #d9730d; font-weight: 600; } td.verdict { font-weight: 600; } p.intro { margin-top: 12px; }
p.caveat { margin-bottom: 14px; } h2.second { font-size: 22px; margin: 48px 0 16px; }
tfoot { display: table-row-group; font-weight: 600; } tfoot td { border-top: 2px solid #8888; border-bottom: 0; }
tr.apart td[data-label]:not(.late) { color: #7d8590; } tr.apart summary::after { content: " *"; }
table { overflow-wrap: normal; } td { vertical-align: top; }
th { font-size: 13px; vertical-align: bottom; } td { white-space: nowrap; }
th.text, td.text { text-align: left; white-space: normal; }
td:first-child { min-width: 160px; overflow-wrap: anywhere; }
th span { cursor: pointer; } th span:focus-visible { outline: 2px solid var(--blue); }
th[aria-sort=descending] span::after { content: " \2193"; } th[aria-sort=ascending] span::after { content: " \2191"; }
summary { cursor: pointer; } code { display: block; font-size: 12px; margin: 6px 0; user-select: all; }
svg { margin-top: 8px; }
path.unscaled { stroke: #7d8590; } path.scaled { stroke: var(--blue); } path.between { fill: #2da44e26; }
path.late { stroke: #d9730d; stroke-width: 5; stroke-linecap: square; }
.legend { margin-bottom: 10px; } .legend span { margin-right: 18px; }
.legend i { display: inline-block; width: 16px; margin-right: 6px; vertical-align: middle; border-top: 3px solid; }
@media screen and (max-width: 900px) {
  h1 { font-size: 20px; } table, thead, tbody, tfoot { display: block; }
  thead tr { display: flex; flex-wrap: wrap; gap: 6px; padding: 6px 2px; }
  th { border: 1px solid #8884; border-radius: 14px; padding: 3px 10px; }
  tfoot td:empty { display: none; } tfoot td { border-top: 0; }
  tbody tr, tfoot tr { display: grid; grid-template-columns: repeat(3, 1fr); border-bottom: 1px solid #8884; padding: 8px 0; }
  td { border: 0; padding: 3px 6px 3px 0; text-align: left; white-space: normal; overflow-wrap: anywhere; }
  td:first-child { grid-column: 1 / -1; order: -2; font-weight: 600; } td.saving, td.verdict { order: -1; font-weight: 600; }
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
for (const table of document.querySelectorAll('table')) {
  const headings = [...table.querySelectorAll('th')];
  headings.forEach((heading, column) => {
    const sort = () => {
      const isText = heading.classList.contains('text');
      const before = heading.getAttribute('aria-sort');
      const ascending = before ? before === 'descending' : isText;
      headings.forEach((one) => one.removeAttribute('aria-sort'));
      heading.setAttribute('aria-sort', ascending ? 'ascending' : 'descending');
      const body = table.tBodies[0];
      const key = (row) => row.cells[column].dataset.key;
      const compare = (a, b) => (isText ? key(a).localeCompare(key(b)) : key(a) - key(b));
      body.append(...[...body.rows].sort((a, b) => (ascending ? compare(a, b) : compare(b, a))));
    };
    heading.addEventListener('click', sort);
    heading.addEventListener('keydown', (event) => {
      if (event.key !== 'Enter' && event.key !== ' ') return;
      event.preventDefault();
      sort();
    });
  });
}
</script></body></html>
)";

constexpr double kPlotHeight = 148;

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

// Two lines and the area between them, for each run of covered points. Marks along the time axis show late messages.
std::string chart_svg(const Estimate& estimate, const std::function<ChartValues(const ChartPoint&)>& values_of) {
  const auto& chart = estimate.chart;
  double peak = 0;
  for (const auto& point : chart) {
    if (point) peak = std::max({peak, values_of(*point).unscaled, values_of(*point).scaled});
  }
  const simulator::Plot plot{kPlotHeight, simulator::round_axis_top(peak * 1.05)};
  const auto at = [&](double position, double value) {
    return fmt::format("{:.1f} {:.1f} ", simulator::Plot::x(position / static_cast<double>(chart.size())),
                       plot.y(value));
  };
  std::string paths, late;
  for (std::size_t i = 0; i < chart.size(); ++i) {
    std::string unscaled, scaled, saved_backwards;
    for (; i < chart.size() && chart[i]; ++i) {
      const ChartValues values = values_of(*chart[i]);
      const auto start = static_cast<double>(i);
      unscaled += at(start + 0.5, values.unscaled);
      scaled += at(start + 0.5, values.scaled);
      saved_backwards.insert(0, at(start + 0.5, std::min(values.unscaled, values.scaled)));
      if (values.is_late) late += "M" + at(start, 0) + at(start + 1, 0);
    }
    if (unscaled.empty()) continue;
    paths += fmt::format(R"(<path class="between" d="M{0}{2}Z"/><path class="unscaled" d="M{0}"/>)"
                         R"(<path class="scaled" d="M{1}"/>)",
                         unscaled, scaled, saved_backwards);
  }
  if (!late.empty()) paths += fmt::format(R"(<path class="late" d="{}"/>)", late);
  return plot.start_svg("Replicas with and without scaling", date_ticks(estimate.grid)) + paths + "</svg>";
}

// Chromium prints a <button> only on the first page of a table.
std::string heading_cell(std::string_view text, std::string_view style = {}) {
  return fmt::format(R"(<th class="{}"><span role="button" tabindex="0">{}</span></th>)", style, html_text(text));
}

std::string figure_cells(const std::vector<Cell>& cells) {
  std::string html;
  for (const Cell& cell : cells) {
    html += fmt::format(R"(<td class="{}" data-label="{}" data-key="{:.6g}">{}</td>)", cell.style,
                        html_text(cell.heading), cell.key, html_text(cell.text));
  }
  return html;
}

// On a narrow screen, each row becomes a block whose cells show their headings.
std::string table_row(const TableRow& one, const Terms& terms, bool is_apart) {
  const Row& row = *one.row;
  std::string notes;
  for (const std::string& note : row.estimate->notes) notes += fmt::format("<small>{}</small>", html_text(note));
  return fmt::format(R"(<tr{6}><td class="text" data-key="{0}">)"
                     R"(<details><summary>{0}</summary><code>{1}</code></details>{2}</td>)"
                     R"(<td class="text" data-label="{4}" data-key="{3}">{3}</td>{5}</tr>)"
                     "\n",
                     html_text(row.name), html_text(row.detail), notes, html_text(row.place), with_capital(terms.place),
                     figure_cells(one.cells), is_apart ? R"( class="apart")" : "");
}

}  // namespace

std::string html_text(std::string_view text) { return simulator::escape_html(escape_line(text)); }

std::string card(std::string_view label, std::string_view figure, std::string_view detail, std::string_view style) {
  return fmt::format("<div>{}<b class=\"{}\">{}</b><small>{}</small></div>\n", html_text(label), style,
                     html_text(figure), html_text(detail));
}

std::string chart_section(const Row& row, std::string_view sentence_html,
                          const std::function<ChartValues(const ChartPoint&)>& values_of) {
  return fmt::format("<section><h3>{} <small>{}</small></h3>\n<p>{}</p>\n{}</section>\n", html_text(row.name),
                     html_text(row.place), sentence_html, chart_svg(*row.estimate, values_of));
}

// The swatches are borders, because browsers print no backgrounds.
std::string chart_grid(std::string_view heading, const ChartLegend& legend, std::string_view sections_html) {
  if (sections_html.empty()) return {};
  return fmt::format(
      R"(<h2>{}</h2>
<p class="legend"><span><i style="border-color: #7d8590"></i>{}</span>
<span><i style="border-color: #2f81f7"></i>{}</span>
<span><i style="border-top: 12px solid #2da44e26"></i>Saved</span>{}</p>
<div class="charts">{}</div>
)",
      html_text(heading), html_text(legend.unscaled), html_text(legend.scaled),
      legend.shows_late ? R"( <span><i style="border-top: 6px solid #d9730d"></i>Late messages</span>)" : "",
      sections_html);
}

std::string table_section(std::string_view id, const Terms& terms, const std::vector<TableRow>& rows,
                          const std::vector<Cell>& total) {
  if (rows.empty()) return {};
  const auto in_total = std::ranges::count_if(rows, &TableRow::is_in_total);
  std::string headings =
      heading_cell(with_capital(terms.subject), "text") + heading_cell(with_capital(terms.place), "text");
  for (const Cell& cell : rows.front().cells) headings += heading_cell(cell.heading);
  std::string body, foot, footnote;
  for (const TableRow& row : rows) body += table_row(row, terms, in_total > 0 && !row.is_in_total);
  if (in_total > 0) {
    foot = fmt::format(R"(<tfoot><tr><td class="text">Total of {}</td><td></td>{}</tr></tfoot>)",
                       plural(in_total, terms.subject), figure_cells(total));
    if (in_total < std::ssize(rows)) footnote = "<p class=\"quiet\">* Not in the total.</p>\n";
  }
  return fmt::format(R"(<h2>{}s</h2>
<p class="quiet hint">Select a heading to sort, or a name to see more.</p>
<div class="scroll"><table id="{}"><thead><tr>{}</tr></thead><tbody>
{}</tbody>{}</table></div>
{})",
                     with_capital(terms.subject), id, headings, body, foot, footnote);
}

std::string list_section(std::string_view heading, const std::vector<std::string>& items) {
  if (items.empty()) return {};
  std::string list = fmt::format("<h2>{}</h2><ul>\n", heading);
  for (const std::string& item : items) list += fmt::format("<li>{}</li>\n", html_text(item));
  return list + "</ul>\n";
}

std::string page_with(std::string_view body_html) {
  return fmt::format("{}{}{}", simulator::html_head("Consumer group survey", kSurveyStyle), body_html, kSurveyEnd);
}

}  // namespace gantry::survey

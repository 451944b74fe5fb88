#include "survey/page.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <cmath>

#include "base/escape.h"
#include "base/words.h"
#include "simulator/html.h"

namespace gantry::survey {
namespace {

constexpr std::size_t kChartsMax = 6;

constexpr std::string_view kSurveyHead = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy"
  content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
<title>Consumer group survey</title>
<style>
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif; --blue: #2f81f7; --green: #2da44e; }
body { max-width: 1120px; margin: 32px auto; padding: 0 20px; overflow-wrap: anywhere; }
h1 { font-size: 26px; line-height: 1.25; margin: 6px 0 20px; } h2 { font-size: 18px; margin: 36px 0 8px; }
h3 { font-size: 16px; margin: 0; } p { margin: 4px 0; } ul { margin: 0; padding-left: 20px; }
small, .quiet { opacity: .72; font-weight: 400; } td small { display: block; }
.cards { display: grid; gap: 14px; grid-template-columns: repeat(auto-fit, minmax(min(220px, 100%), 1fr)); }
.charts { display: grid; gap: 14px; grid-template-columns: repeat(auto-fill, minmax(min(440px, 100%), 1fr)); }
.cards div, section { border: 1px solid #8884; border-radius: 10px; padding: 14px 16px; break-inside: avoid; }
.cards b { display: block; font-size: 28px; line-height: 1.3; } .saved { color: var(--green); }
.late { color: #d9730d; font-weight: 600; } .scroll { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; overflow-wrap: normal; }
th, td { padding: 7px 10px; text-align: right; vertical-align: top; border-bottom: 1px solid #8884; }
th { font-size: 13px; vertical-align: bottom; } td { white-space: nowrap; }
th.text, td.text { text-align: left; white-space: normal; }
td:first-child { min-width: 160px; overflow-wrap: anywhere; }
th button { all: unset; cursor: pointer; } th button:focus-visible { outline: 2px solid var(--blue); }
th[aria-sort=descending] button::after { content: " \2193"; } th[aria-sort=ascending] button::after { content: " \2191"; }
summary { cursor: pointer; } code { display: block; font-size: 12px; margin: 6px 0; user-select: all; }
svg { display: block; width: 100%; margin-top: 8px; } text { font-size: 11px; fill: currentColor; opacity: .72; }
line { stroke: #8883; } path { fill: none; stroke-width: 1.5; stroke-linejoin: round; }
path.real { stroke: #7d8590; } path.predicted { stroke: var(--blue); } path.between { fill: #2da44e26; }
.legend { margin-bottom: 10px; } .legend span { margin-right: 18px; }
.legend i { display: inline-block; width: 16px; height: 3px; margin-right: 6px; vertical-align: middle; }
</style></head><body>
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

// The plot area within a view box of 520 x 170.
constexpr double kLeft = 32, kWidth = 482, kBottom = 148, kHeight = 140;

std::string html_text(std::string_view text) { return simulator::escape_html(escape_line(text)); }

std::string card(std::string_view label, std::string_view figure, std::string_view detail, bool is_saving = false) {
  return fmt::format("<div>{}<b{}>{}</b><small>{}</small></div>\n", label, is_saving ? R"( class="saved")" : "", figure,
                     detail);
}

std::string cards(const Survey& survey) {
  const Total total = total_of(survey);
  if (total.replica_hours == 0) return {};
  const double hours = static_cast<double>(survey.grid.points - 1) * survey.grid.step_s() / 3'600;
  const auto mean = [&](double replica_hours) {
    return fmt::format("replica-hours, or {} replicas on average", hours_text(replica_hours / hours));
  };
  const double saved = total.saved_hours();
  const char* saving_label = total.is_lower_bound ? "Saving, at least" : "Saving";
  const auto late_groups = [&](std::optional<Usage> GroupResult::* usage) {
    return std::ranges::count_if(survey.groups, [&](const GroupResult& group) {
      return group.predicted && (group.*usage)->late_share > kLateShareMax;
    });
  };
  return "<div class=\"cards\">\n" + card("As it ran", hours_text(total.replica_hours), mean(total.replica_hours)) +
         card("With a delay target", hours_text(total.predicted_replica_hours), mean(total.predicted_replica_hours)) +
         card(saved < 0 ? "Extra cost" : saving_label, percent_text(std::abs(saved) / total.replica_hours),
              hours_text(std::abs(saved)) + " replica-hours", saved > 0) +
         card("Groups that miss the target",
              fmt::format("{} &rarr; {}", late_groups(&GroupResult::real), late_groups(&GroupResult::predicted)),
              "with over 1 % of their messages late") +
         "</div>\n";
}

std::string chart_axes(const Grid& grid, double top) {
  constexpr std::int64_t kDatesFromMs = 3 * 86'400'000;
  const std::int64_t length_ms = grid.time_ms(grid.points - 1) - grid.start_ms;
  std::string svg;
  for (const double part : {0.0, 0.5, 1.0}) {
    const auto time = fmt::gmtime((grid.start_ms + std::llround(part * static_cast<double>(length_ms))) / 1'000);
    const char* inner_anchor = part == 0 ? "start" : "middle";
    svg += fmt::format(R"(<line x1="{0}" x2="{1}" y1="{2}" y2="{2}"/>)"
                       R"(<text x="{0}" y="{2}" dx="-6" dy="4" text-anchor="end">{3:g}</text>)"
                       R"(<text x="{4}" y="165" text-anchor="{5}">{6}</text>)",
                       kLeft, kLeft + kWidth, kBottom - part * kHeight, part * top, kLeft + part * kWidth,
                       part == 1 ? "end" : inner_anchor,
                       length_ms < kDatesFromMs ? fmt::format("{:%b %d %H:%M}", time) : fmt::format("{:%b %d}", time));
  }
  return svg;
}

// Two lines and the area between them, for each run of covered points.
std::string chart_svg(const GroupResult& group) {
  double peak = 0;
  for (const auto& point : group.chart) {
    if (point) peak = std::max({peak, point->members, point->predicted_replicas});
  }
  const double top = simulator::round_axis_top(peak * 1.05);
  const auto at = [&](std::size_t i, double value) {
    const double x = kLeft + (static_cast<double>(i) + 0.5) / static_cast<double>(group.chart.size()) * kWidth;
    return fmt::format("{:.1f} {:.1f} ", x, kBottom - value / top * kHeight);
  };
  std::string paths;
  for (std::size_t i = 0; i < group.chart.size(); ++i) {
    std::string real, predicted, saved_backwards;
    for (; i < group.chart.size() && group.chart[i]; ++i) {
      const ChartPoint& point = *group.chart[i];
      real += at(i, point.members);
      predicted += at(i, point.predicted_replicas);
      saved_backwards.insert(0, at(i, std::min(point.members, point.predicted_replicas)));
    }
    if (real.empty()) continue;
    paths += fmt::format(R"(<path class="between" d="M{0}{2}Z"/><path class="real" d="M{0}"/>)"
                         R"(<path class="predicted" d="M{1}"/>)",
                         real, predicted, saved_backwards);
  }
  return fmt::format(R"(<svg viewBox="0 0 520 170" role="img" aria-label="Real and predicted replicas">{}{}</svg>)",
                     chart_axes(group.grid, top), paths);
}

std::string charts(const Survey& survey) {
  std::string sections;
  for (const GroupResult& group : std::span(survey.groups).first(std::min(kChartsMax, survey.groups.size()))) {
    if (group.saved_hours() <= 0) continue;
    sections += fmt::format(
        "<section><h3>{} <small>{}</small></h3>\n<p>Saves <b class=\"saved\">{}</b>: {} replica-hours instead of "
        "{}.</p>\n"
        "{}</section>\n",
        html_text(group.group), html_text(group.cluster), saving_text(group),
        hours_text(group.predicted->replica_hours), hours_text(group.real->replica_hours), chart_svg(group));
  }
  if (sections.empty()) return {};
  return R"(<h2>The largest savings</h2>
<p class="legend"><span><i style="background: #7d8590"></i>Replicas as it ran</span>
<span><i style="background: #2f81f7"></i>With a delay target</span>
<span><i style="background: #2da44e26; height: 12px"></i>Saved</span></p>
<div class="charts">)" +
         sections + "</div>\n";
}

std::string number_cell(double key, std::string_view text, bool warns = false) {
  return fmt::format(R"(<td data-key="{:.6g}"{}>{}</td>)", key, warns ? R"( class="late")" : "", text);
}

std::string group_row(const GroupResult& group, const Assumptions& assumptions) {
  const Usage &real = *group.real, &predicted = *group.predicted;
  std::string notes;
  for (const std::string& note : group.notes) notes += fmt::format("<small>{}</small>", html_text(note));
  std::string row = fmt::format(
      R"(<tr><td class="text" data-key="{0}"><details><summary>{0}</summary><code>{1}</code></details>{2}</td>)"
      R"(<td class="text" data-key="{3}">{3}</td>)",
      html_text(group.group), html_text(init_command(group, assumptions)), notes, html_text(group.cluster));
  for (const double hours : {real.replica_hours, predicted.replica_hours, group.saved_hours()})
    row += number_cell(hours, hours_text(hours));
  row += number_cell(group.saving_share(), saving_text(group));
  for (const double share : {real.late_share, predicted.late_share})
    row += number_cell(share, percent_text(share), share > kLateShareMax);
  return row + number_cell(group.rate.per_member, rate_text(group.rate)) + "</tr>\n";
}

std::string group_table(const Survey& survey) {
  std::string rows;
  for (const GroupResult& group : survey.groups) {
    if (group.predicted) rows += group_row(group, survey.assumptions);
  }
  if (rows.empty()) return {};
  return R"(<h2>Groups</h2>
<p class="quiet">Select a heading to sort, or a group to see its next command.</p>
<div class="scroll"><table id="groups"><thead><tr>
<th class="text"><button>Group</button></th><th class="text"><button>Cluster</button></th>
<th><button>Replica-hours</button></th><th><button>Predicted</button></th>
<th aria-sort="descending"><button>Hours saved</button></th><th><button>Saving</button></th>
<th><button>Late</button></th><th><button>Predicted late</button></th><th><button>Messages/s per member</button></th>
</tr></thead><tbody>
)" + rows +
         "</tbody></table></div>\n";
}

std::string list_section(std::string_view heading, const std::vector<std::string>& items) {
  if (items.empty()) return {};
  std::string list = fmt::format("<h2>{}</h2><ul>\n", heading);
  for (const std::string& item : items) list += fmt::format("<li>{}</li>\n", html_text(item));
  return list + "</ul>\n";
}

}  // namespace

std::string survey_html(const Survey& survey) {
  std::vector<std::string> unpredicted;
  for (const GroupResult& group : survey.groups) {
    if (!group.predicted) unpredicted.push_back(fmt::format("{} in {}: {}.", group.group, group.cluster, group.reason));
  }
  std::string page(kSurveyHead);
  page += fmt::format("<p class=\"quiet\">Gantry survey of {} &middot; {} &middot; {}</p>\n<h1>{}</h1>\n",
                      plural(std::ssize(survey.groups), "consumer group"), html_text(survey.origin),
                      period_text(survey.grid), html_text(headline(survey)));
  page += cards(survey);
  page +=
      "<p class=\"quiet\" style=\"margin-top: 12px\">With a delay target, Gantry adds and removes consumers so that "
      "messages wait no longer than the target. These figures are a simulation on the recorded traffic.</p>\n";
  page += list_section("Warnings", survey.warnings) + charts(survey) + group_table(survey);
  page += list_section("No prediction", unpredicted) + list_section("What this rests on", basis_sentences(survey));
  return page + std::string(kSurveyEnd);
}

}  // namespace gantry::survey

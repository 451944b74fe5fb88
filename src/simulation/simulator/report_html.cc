// The HTML reports. A simulation has a column of SVG charts for each policy, with the same scales in all columns. An
// observation has one set of charts, with a line for the real workload and for each prediction.
#include <fmt/chrono.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <span>

#include "simulator/html.h"
#include "simulator/report.h"

namespace gantry::simulator {
namespace {

constexpr std::string_view kReportStyle = R"(
body { max-width: 1400px; }
h1 { font-size: 22px; } h2 { font-size: 17px; margin: 0; } h3 { font-size: 13px; margin: 12px 0 0; }
p { margin: 2px 0; opacity: .8; } p, h2 { overflow-wrap: anywhere; }
p.headline { font-size: 18px; font-weight: 600; opacity: 1; margin-bottom: 12px; }
.summary { margin: 20px 0; } p + main { margin-top: 8px; }
th { font-size: 12px; } th:first-child, td:first-child { text-align: left; }
main { display: grid; gap: 16px; grid-template-columns: repeat(auto-fit, minmax(min(360px, 100%), 1fr)); }
section { max-width: 760px; }
line.target { stroke: #e5484d; stroke-dasharray: 5 4; } text.target { fill: #e5484d; opacity: 1; }
main.observed { grid-template-columns: repeat(auto-fit, minmax(min(520px, 100%), 1fr)); }
p.legend { margin-bottom: 8px; font-weight: 600; opacity: 1; } p.legend span { margin-right: 20px; }
@media print {
  :root { font-size: 11px; } th { font-size: 9px; } th, td { padding: 3px; }
  td:first-child { overflow-wrap: anywhere; min-width: 70px; }
}
)";

constexpr double kPlotHeight = 100;
constexpr std::size_t kPlotBuckets = 900;

struct Chart {
  const char* title;
  const char* color;
  bool stepped;
  std::optional<double> (*value)(const Sample&);
  bool shows_target = false;
};

constexpr std::array kCharts = {
    Chart{"Arrivals per second", "#7d8590", true, [](const Sample& s) { return s.rate; }},
    Chart{"Replicas", "#2f81f7", true, [](const Sample& s) { return std::optional<double>(s.replicas); }},
    Chart{"Age of the oldest message in seconds", "#a371f7", false,
          [](const Sample& s) { return s.oldest_age_ms ? std::optional(*s.oldest_age_ms / 1'000) : std::nullopt; },
          true},
    Chart{"Lag in messages", "#d9730d", false, [](const Sample& s) { return s.lag; }},
};

const std::vector<Sample>& charted(const Outcome& outcome) {
  return outcome.peaks.empty() ? outcome.samples : outcome.peaks;
}

// Up to six round times, all in one unit.
std::vector<Tick> elapsed_ticks(std::int64_t end_ms) {
  struct Step {
    std::int64_t count;
    std::int64_t unit_ms;
    const char* unit;
  };
  constexpr std::int64_t kStepsMax = 5, kMinuteMs = 60'000, kHourMs = 60 * kMinuteMs, kDayMs = 24 * kHourMs;
  std::vector<Step> steps;
  for (const int count : {1, 2, 5, 10, 15, 30}) steps.push_back({count, 1'000, "s"});
  for (const int count : {1, 2, 5, 10, 15, 30}) steps.push_back({count, kMinuteMs, "min"});
  for (const int count : {1, 2, 3, 6, 12}) steps.push_back({count, kHourMs, "h"});
  steps.push_back({(end_ms / kDayMs / (kStepsMax + 1)) + 1, kDayMs, "d"});
  const Step step =
      *std::ranges::find_if(steps, [&](const Step& one) { return end_ms / (one.count * one.unit_ms) <= kStepsMax; });
  std::vector<Tick> ticks;
  for (std::int64_t count = 0; count * step.unit_ms <= end_ms; count += step.count) {
    ticks.push_back({static_cast<double>(count * step.unit_ms) / static_cast<double>(end_ms),
                     fmt::format("{} {}", count, step.unit)});
  }
  return ticks;
}

// A round number at or above every policy's values; nothing if there are none.
std::optional<double> axis_top(const Chart& chart, const std::vector<Outcome>& outcomes) {
  std::optional<double> peak;
  for (const Outcome& outcome : outcomes) {
    for (const Sample& sample : charted(outcome)) peak = std::max(peak, chart.value(sample));
    if (chart.shows_target && outcome.target_ms) peak = std::max(peak.value_or(0), *outcome.target_ms / 1'000 * 1.15);
  }
  if (!peak) return std::nullopt;
  return round_axis_top(*peak);
}

// Long runs are drawn as the lowest and highest value of each bucket, so that no peak is lost.
std::string line_path(const Chart& chart, std::span<const Sample> samples, double top) {
  const auto end_ms = static_cast<double>(samples.back().at_ms);
  const std::size_t stride = samples.size() / kPlotBuckets + 1;
  const Plot plot{kPlotHeight, top};
  std::string path;
  bool drawing = false;
  for (std::size_t i = 0; i < samples.size(); i += stride) {
    const auto extremes =
        std::ranges::minmax(samples.subspan(i, std::min(stride, samples.size() - i)), {}, chart.value);
    const auto low = chart.value(extremes.min), high = chart.value(extremes.max);
    if (high) {
      const double x = Plot::x(static_cast<double>(samples[i].at_ms) / end_ms);
      if (drawing && chart.stepped) path += fmt::format("H{:.1f}", x);
      path += fmt::format("{}{:.1f} {:.1f}", drawing ? 'L' : 'M', x, plot.y(*high));
      if (low && low != high) path += fmt::format("V{:.1f}", plot.y(*low));
    }
    drawing = high.has_value();
  }
  return path;
}

// Without the lines and the closing tag.
std::string chart_axes(const Chart& chart, const Outcome& outcome, double top, const std::vector<Tick>& ticks) {
  const Plot plot{kPlotHeight, top};
  std::string svg = fmt::format("<h3>{}</h3>{}", chart.title, plot.start_svg(chart.title, ticks));
  if (chart.shows_target && outcome.target_ms) {
    const double target_s = *outcome.target_ms / 1'000;
    svg += fmt::format(R"(<line class="target" x1="{0}" x2="{1}" y1="{2:.1f}" y2="{2:.1f}"/>)"
                       R"(<text class="target" x="{1}" y="{2:.1f}" dy="-4" text-anchor="end">target {3:g} s</text>)",
                       Plot::x(0), Plot::x(1), plot.y(target_s), target_s);
  }
  return svg;
}

std::string chart_line(const Chart& chart, const Outcome& outcome, double top, std::string_view color) {
  return fmt::format(R"(<path stroke="{}" d="{}"/>)", color, line_path(chart, charted(outcome), top));
}

bool has_values(const Chart& chart, const Outcome& outcome) {
  return std::ranges::any_of(charted(outcome), [&](const Sample& sample) { return chart.value(sample).has_value(); });
}

bool ends_with_uncommitted(const Outcome& outcome) {
  return outcome.samples.back().lag.value_or(0) >= charted(outcome).back().lag.value_or(0) + 1;
}

// Leaves out the columns without any value.
std::string summary_table(const std::vector<Outcome>& outcomes) {
  const auto rows = summary_rows(outcomes);
  std::string table = "<div class=\"summary scroll\"><table>\n";
  for (const auto& row : rows) {
    table += "<tr>";
    for (std::size_t i = 0; i < row.size(); ++i) {
      if (std::all_of(rows.begin() + 1, rows.end(), [i](const auto& one) { return one[i] == "-"; })) continue;
      table += fmt::format("<{0}>{1}</{0}>", &row == rows.data() ? "th" : "td", escape_html(row[i]));
    }
    table += "</tr>\n";
  }
  table += "</table></div>";
  if (std::ranges::any_of(outcomes, ends_with_uncommitted)) {
    table +=
        "<p>The peak lag and its chart count the messages that wait for a consumer. The final lag, like the lag that "
        "a trigger reads, also counts those that are being handled or wait for a commit.</p>\n";
  }
  return table;
}

std::string page_head(std::string_view title, std::string_view heading, const std::vector<std::string>& paragraphs,
                      const std::string& headline) {
  std::string page = fmt::format("{}<h1>{}</h1>\n", html_head(title, kReportStyle), escape_html(heading));
  if (!headline.empty()) page += fmt::format("<p class=\"headline\">{}</p>\n", escape_html(headline));
  for (const std::string& paragraph : paragraphs) page += fmt::format("<p>{}</p>\n", escape_html(paragraph));
  return page;
}

}  // namespace

std::string report_html(const std::vector<Outcome>& outcomes, const std::vector<std::string>& paragraphs,
                        const std::string& headline) {
  std::string page = page_head("Gantry policy simulation", "Policy simulation", paragraphs, headline);
  page += summary_table(outcomes) + "<p>The charts show the highest value of each interval.</p>\n<main>\n";
  std::array<std::optional<double>, kCharts.size()> tops;
  std::ranges::transform(kCharts, tops.begin(), [&](const Chart& chart) { return axis_top(chart, outcomes); });
  for (const Outcome& outcome : outcomes) {
    page += fmt::format("<section><h2>{}</h2>\n", escape_html(outcome.name));
    const std::vector<Tick> elapsed = elapsed_ticks(outcome.samples.back().at_ms);
    for (std::size_t i = 0; i < kCharts.size(); ++i) {
      if (!has_values(kCharts[i], outcome)) continue;
      page += chart_axes(kCharts[i], outcome, *tops[i], elapsed);
      page += chart_line(kCharts[i], outcome, *tops[i], kCharts[i].color) + "</svg>\n";
    }
    page += "</section>\n";
  }
  return page + "</main></body></html>\n";
}

std::string observation_html(const std::string& workload, const std::vector<std::int64_t>& times_ms,
                             const std::vector<Outcome>& outcomes, const std::vector<std::string>& paragraphs,
                             const std::string& headline) {
  constexpr std::array kColors = {"#7d8590", "#2f81f7", "#d9730d", "#a371f7", "#2da44e"};
  constexpr std::int64_t kDayMs = 86'400'000;
  const auto color_of = [&](const Outcome& one) { return kColors.at((&one - outcomes.data()) % kColors.size()); };
  const auto time_of_day = [&](double part) {
    const auto time = fmt::gmtime(times_ms[std::llround(part * static_cast<double>(times_ms.size() - 1))] / 1'000);
    return times_ms.back() - times_ms.front() < kDayMs ? fmt::format("{:%H:%M}", time)
                                                       : fmt::format("{:%b %d %H:%M}", time);
  };
  std::vector<Tick> ticks;
  for (const double part : {0.0, 0.25, 0.5, 0.75, 1.0}) ticks.push_back({part, time_of_day(part)});
  std::string page = page_head(workload, workload, paragraphs, headline) + summary_table(outcomes);
  page += "<p class=\"legend\">";
  for (const Outcome& one : outcomes)
    page += fmt::format(R"(<span style="color: {}">&#9644; {}</span>)", color_of(one), escape_html(one.name));
  page += "Times are in UTC.</p>\n<main class=\"observed\">\n";
  for (const Chart& chart : kCharts) {
    const auto top = axis_top(chart, outcomes);
    if (!top) continue;
    page += "<section>" + chart_axes(chart, outcomes.back(), *top, ticks);
    for (const Outcome& outcome : outcomes) {
      // The arrivals are the same for all.
      const bool repeats = &chart == kCharts.data() && &outcome != outcomes.data();
      if (!repeats && has_values(chart, outcome)) page += chart_line(chart, outcome, *top, color_of(outcome));
    }
    page += "</svg></section>\n";
  }
  return page + "</main></body></html>\n";
}

}  // namespace gantry::simulator

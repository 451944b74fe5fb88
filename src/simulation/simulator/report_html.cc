// The HTML report: one column of SVG charts for each policy, with the same scales in all columns.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <span>

#include "simulator/report.h"

namespace gantry::simulator {
namespace {

constexpr std::string_view kPageStart = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<title>Gantry policy simulation</title>
<style>
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif; }
body { max-width: 1400px; margin: 24px auto; padding: 0 20px; }
h1 { font-size: 22px; } h2 { font-size: 17px; margin: 0; } h3 { font-size: 13px; margin: 12px 0 0; }
p { margin: 2px 0; opacity: .8; } p, h2 { overflow-wrap: anywhere; }
p.headline { font-size: 18px; font-weight: 600; opacity: 1; margin-bottom: 12px; }
.summary { overflow-x: auto; margin: 20px 0; }
table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; }
th { font-size: 12px; } th, td { padding: 6px 10px; text-align: right; border-bottom: 1px solid #8884; }
th:first-child, td:first-child { text-align: left; }
main { display: grid; gap: 16px; grid-template-columns: repeat(auto-fit, minmax(min(360px, 100%), 1fr)); }
section { border: 1px solid #8884; border-radius: 8px; padding: 14px; max-width: 760px; }
svg { display: block; width: 100%; } text { font-size: 11px; fill: currentColor; opacity: .75; }
path { fill: none; stroke-width: 1.5; stroke-linejoin: round; } line { stroke: #8884; }
line.target { stroke: #e5484d; stroke-dasharray: 5 4; } text.target { fill: #e5484d; opacity: 1; }
</style></head><body><h1>Policy simulation</h1>
)";

// The plot area within a view box of 520 x 130.
constexpr double kPlotLeft = 46, kPlotWidth = 450, kPlotBottom = 108, kPlotHeight = 100;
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

// For element content, not for attributes.
std::string escape_html(std::string_view text) {
  std::string out;
  for (const char c : text) out += c == '<' || c == '>' || c == '&' ? fmt::format("&#{};", int{c}) : std::string(1, c);
  return out;
}

// A round number at or above every policy's values; nothing if there are none.
std::optional<double> axis_top(const Chart& chart, const std::vector<Outcome>& outcomes) {
  std::optional<double> peak;
  for (const Outcome& outcome : outcomes) {
    for (const Sample& sample : outcome.samples) peak = std::max(peak, chart.value(sample));
    if (chart.shows_target && outcome.target_ms) peak = std::max(peak.value_or(0), *outcome.target_ms / 1'000 * 1.15);
  }
  if (!peak) return std::nullopt;
  const double top = std::max(2.0, *peak);
  const double step = std::max(2.0, std::pow(10, std::floor(std::log10(top / 2))));
  return std::ceil(top / step) * step;
}

std::string axis_label(double value) {
  if (value >= 1e6) return fmt::format("{:g}M", value / 1e6);
  return value >= 1e3 ? fmt::format("{:g}k", value / 1e3) : fmt::format("{:g}", value);
}

// Long runs are drawn as the lowest and highest value of each bucket, so that no peak is lost.
std::string line_path(const Chart& chart, std::span<const Sample> samples, double top) {
  const auto end_ms = static_cast<double>(samples.back().at_ms);
  const std::size_t stride = samples.size() / kPlotBuckets + 1;
  const auto y_of = [&](double value) { return kPlotBottom - value / top * kPlotHeight; };
  std::string path;
  bool drawing = false;
  for (std::size_t i = 0; i < samples.size(); i += stride) {
    const auto extremes =
        std::ranges::minmax(samples.subspan(i, std::min(stride, samples.size() - i)), {}, chart.value);
    const auto low = chart.value(extremes.min), high = chart.value(extremes.max);
    if (high) {
      const double x = kPlotLeft + static_cast<double>(samples[i].at_ms) / end_ms * kPlotWidth;
      if (drawing && chart.stepped) path += fmt::format("H{:.1f}", x);
      path += fmt::format("{}{:.1f} {:.1f}", drawing ? 'L' : 'M', x, y_of(*high));
      if (low && low != high) path += fmt::format("V{:.1f}", y_of(*low));
    }
    drawing = high.has_value();
  }
  return path;
}

std::string chart_svg(const Chart& chart, const Outcome& outcome, double top) {
  std::string svg = fmt::format(R"(<h3>{0}</h3><svg viewBox="0 0 520 130" role="img" aria-label="{0}">)", chart.title);
  for (const double part : {0.0, 0.5, 1.0}) {
    svg += fmt::format(R"(<line x1="{0}" x2="{1}" y1="{2}" y2="{2}"/>)"
                       R"(<text x="{0}" y="{2}" dx="-6" dy="4" text-anchor="end">{3}</text>)",
                       kPlotLeft, kPlotLeft + kPlotWidth, kPlotBottom - part * kPlotHeight, axis_label(part * top));
  }
  for (const double part : {0.0, 0.25, 0.5, 0.75, 1.0}) {
    svg += fmt::format(R"(<text x="{}" y="125" text-anchor="middle">{}</text>)", kPlotLeft + part * kPlotWidth,
                       duration_text(part * static_cast<double>(outcome.samples.back().at_ms) / 1'000));
  }
  if (chart.shows_target && outcome.target_ms) {
    const double target_s = *outcome.target_ms / 1'000;
    svg += fmt::format(R"(<line class="target" x1="{0}" x2="{1}" y1="{2:.1f}" y2="{2:.1f}"/>)"
                       R"(<text class="target" x="{1}" y="{2:.1f}" dy="-4" text-anchor="end">target {3:g} s</text>)",
                       kPlotLeft, kPlotLeft + kPlotWidth, kPlotBottom - target_s / top * kPlotHeight, target_s);
  }
  return svg +
         fmt::format("<path stroke=\"{}\" d=\"{}\"/></svg>\n", chart.color, line_path(chart, outcome.samples, top));
}

}  // namespace

std::string report_html(const std::vector<Outcome>& outcomes, const std::vector<std::string>& paragraphs,
                        const std::string& headline) {
  std::string page(kPageStart);
  if (!headline.empty()) page += fmt::format("<p class=\"headline\">{}</p>\n", escape_html(headline));
  for (const std::string& paragraph : paragraphs) page += fmt::format("<p>{}</p>\n", escape_html(paragraph));
  page += "<div class=\"summary\"><table>\n";
  std::string_view tag = "th";
  for (const auto& row : summary_rows(outcomes)) {
    page += "<tr>";
    for (const std::string& cell : row) page += fmt::format("<{0}>{1}</{0}>", tag, escape_html(cell));
    page += "</tr>\n";
    tag = "td";
  }
  page += "</table></div><main>\n";
  std::array<std::optional<double>, kCharts.size()> tops;
  std::ranges::transform(kCharts, tops.begin(), [&](const Chart& chart) { return axis_top(chart, outcomes); });
  for (const Outcome& outcome : outcomes) {
    page += fmt::format("<section><h2>{}</h2>\n", escape_html(outcome.name));
    for (std::size_t i = 0; i < kCharts.size(); ++i) {
      const auto has_value = [&](const Sample& sample) { return kCharts[i].value(sample).has_value(); };
      if (std::ranges::any_of(outcome.samples, has_value)) page += chart_svg(kCharts[i], outcome, *tops[i]);
    }
    page += "</section>\n";
  }
  return page + "</main></body></html>\n";
}

}  // namespace gantry::simulator

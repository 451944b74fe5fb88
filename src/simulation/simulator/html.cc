#include "simulator/html.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

namespace gantry::simulator {
namespace {

constexpr std::string_view kSharedHead = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy"
  content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
<style>
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif; }
body { margin: 32px auto; padding: 0 20px; }
section { border: 1px solid #8884; border-radius: 10px; padding: 14px 16px; break-inside: avoid; }
table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; }
th, td { padding: 7px 10px; text-align: right; border-bottom: 1px solid #8884; } .scroll { overflow-x: auto; }
svg { display: block; width: 100%; overflow: visible; } text { font-size: 11px; fill: currentColor; opacity: .72; }
line { stroke: #8884; } path { fill: none; stroke-width: 1.5; stroke-linejoin: round; }
@media print { :root { color-scheme: light; } body { margin: 0; padding: 0; } .scroll { overflow: visible; } })";

// The space around the plot area holds the labels.
constexpr double kPlotLeft = 46, kPlotWidth = 450, kSpaceAbove = 8, kSpaceBelow = 22, kTickBelow = 17;

std::string axis_label(double value) {
  if (value >= 1e6) return fmt::format("{:g}M", value / 1e6);
  return value >= 1e3 ? fmt::format("{:g}k", value / 1e3) : fmt::format("{:g}", value);
}

const char* tick_anchor(double part) {
  if (part == 0) return "start";
  return part == 1 ? "end" : "middle";
}

}  // namespace

std::string escape_html(std::string_view text) {
  constexpr std::string_view kMarkup = "<>&\"";
  std::string out;
  for (const char c : text) out += kMarkup.contains(c) ? fmt::format("&#{};", int{c}) : std::string(1, c);
  return out;
}

std::string html_head(std::string_view title, std::string_view style) {
  return fmt::format("{}{}</style><title>{}</title></head><body>\n", kSharedHead, style, escape_html(title));
}

double round_axis_top(double peak) {
  const double top = std::max(2.0, peak);
  const double step = std::max(2.0, std::pow(10, std::floor(std::log10(top / 2))));
  return std::ceil(top / step) * step;
}

double Plot::x(double part) { return kPlotLeft + part * kPlotWidth; }

double Plot::y(double value) const { return kSpaceAbove + height - value / top * height; }

std::string Plot::start_svg(std::string_view title, const std::vector<Tick>& ticks) const {
  std::string svg =
      fmt::format(R"(<svg viewBox="0 0 520 {}" role="img" aria-label="{}">)", y(0) + kSpaceBelow, escape_html(title));
  for (const double value : {0.0, top / 2, top}) {
    svg += fmt::format(R"(<line x1="{0}" x2="{1}" y1="{2}" y2="{2}"/>)"
                       R"(<text x="{0}" y="{2}" dx="-6" dy="4" text-anchor="end">{3}</text>)",
                       x(0), x(1), y(value), axis_label(value));
  }
  for (const auto& [part, label] : ticks) {
    svg += fmt::format(R"(<text x="{}" y="{}" text-anchor="{}">{}</text>)", x(part), y(0) + kTickBelow,
                       tick_anchor(part), escape_html(label));
  }
  return svg;
}

}  // namespace gantry::simulator

// What the HTML reports have in common: the head of the page, and the frame of a chart.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace gantry::simulator {

// For the content of an element, or an attribute in double quotes.
std::string escape_html(std::string_view text);

// Up to and including <body>. The page can load nothing. `style` follows the shared rules, so it can override them.
std::string html_head(std::string_view title, std::string_view style);

// A round, even number at or above `peak`.
double round_axis_top(double peak);

struct Tick {
  double part;  // of the time axis, from 0 to 1
  std::string label;
};

// The coordinates and axes of an SVG chart of values over time.
struct Plot {
  double height;  // of the value axis, in a view box that is 520 wide
  double top;     // the value at its end

  static double x(double part);  // of the time axis
  double y(double value) const;

  // The <svg> element with both axes. The caller adds its lines and the closing tag.
  std::string start_svg(std::string_view title, const std::vector<Tick>& ticks) const;
};

}  // namespace gantry::simulator

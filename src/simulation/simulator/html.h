// What the HTML reports have in common.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <string>
#include <string_view>

namespace gantry::simulator {

// For the content of an element, or an attribute in double quotes.
inline std::string escape_html(std::string_view text) {
  constexpr std::string_view kMarkup = "<>&\"";
  std::string out;
  for (const char c : text) out += kMarkup.contains(c) ? fmt::format("&#{};", int{c}) : std::string(1, c);
  return out;
}

// A round, even number at or above `peak`.
inline double round_axis_top(double peak) {
  const double top = std::max(2.0, peak);
  const double step = std::max(2.0, std::pow(10, std::floor(std::log10(top / 2))));
  return std::ceil(top / step) * step;
}

}  // namespace gantry::simulator

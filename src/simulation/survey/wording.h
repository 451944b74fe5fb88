// The words and the numbers that all forms of a survey's result share.
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace gantry::survey {

// A figure in a table, on the terminal or on the page.
struct Cell {
  std::string heading;
  double key = 0;  // to sort by
  std::string text = "-";
  std::string_view style{};  // a class on the page
};

std::string in_capitals(std::string_view text);
std::string with_capital(std::string_view text);  // only the first letter
std::string hours_text(double hours);             // "1,344", "2.5"
std::string share_saved_text(double share);       // "41 %", or "12 % more" for a negative one

boost::json::value number_or_null(bool is_known, double value);

}  // namespace gantry::survey

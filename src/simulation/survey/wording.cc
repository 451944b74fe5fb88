#include "survey/wording.h"

#include <cctype>
#include <cmath>

#include "base/words.h"
#include "survey/estimate.h"

namespace gantry::survey {

std::string in_capitals(std::string_view text) {
  std::string capitals(text);
  for (char& c : capitals) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return capitals;
}

std::string with_capital(std::string_view text) { return in_capitals(text.substr(0, 1)) + std::string(text.substr(1)); }

std::string hours_text(double hours) {
  return std::abs(hours) < 10 ? fmt::format("{:.1f}", hours) : grouped(std::llround(hours));
}

std::string share_saved_text(double share) { return share < 0 ? percent_text(-share) + " more" : percent_text(share); }

boost::json::value number_or_null(bool is_known, double value) {
  return is_known ? boost::json::value(value) : boost::json::value();
}

}  // namespace gantry::survey

// Lists of names inside sentences.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string>

namespace gantry {

// "a, b, c", or "a, b and 3 more" if there are more than `shown_max` names.
template <class Names>
std::string list_text(const Names& names, std::size_t shown_max = 5) {
  const std::size_t shown = std::min(shown_max, names.size());
  std::string text = fmt::format("{}", fmt::join(names.begin(), std::next(names.begin(), shown), ", "));
  if (shown < names.size()) text += fmt::format(" and {} more", names.size() - shown);
  return text;
}

}  // namespace gantry

// Abseil's splitting for std::string_view, which Debian's Abseil does not accept.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace gantry {

// The items between any of the `separators`, without white space at either end. Empty items are kept.
std::vector<std::string> split_items(std::string_view text, std::string_view separators);

// The same without the empty items.
std::vector<std::string> split_non_empty(std::string_view text, std::string_view separators);

}  // namespace gantry

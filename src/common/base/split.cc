#include "base/split.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

namespace gantry {

std::vector<std::string> split_items(std::string_view text, std::string_view separators) {
  std::vector<std::string> items = absl::StrSplit(std::string(text), absl::ByAnyChar(std::string(separators)));
  for (std::string& item : items) absl::StripAsciiWhitespace(&item);
  return items;
}

std::vector<std::string> split_non_empty(std::string_view text, std::string_view separators) {
  std::vector<std::string> items = split_items(text, separators);
  std::erase(items, "");
  return items;
}

}  // namespace gantry

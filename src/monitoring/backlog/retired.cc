#include "backlog/retired.h"

#include <algorithm>

namespace gantry::lag {
namespace {

// A broker's name can contain '@', but only an address has a colon.
std::size_t address_separator(std::string_view entry) {
  return entry.contains(':') ? entry.rfind('@') : std::string_view::npos;
}

}  // namespace

bool is_valid_retired_entry(std::string_view entry) {
  const std::string_view name = entry.substr(0, address_separator(entry));
  return !name.empty() && !name.contains(':') && !entry.ends_with(':') &&
         entry.find_first_of(",; \t\n") == std::string_view::npos;
}

std::set<std::string> retired_names(const std::set<std::string>& entries, const std::vector<std::string>& addresses) {
  std::set<std::string> names;
  for (const std::string& entry : entries) {
    const std::size_t at = address_separator(entry);
    if (at == std::string::npos || std::ranges::count(addresses, entry.substr(at + 1)) > 0)
      names.insert(entry.substr(0, at));
  }
  return names;
}

}  // namespace gantry::lag

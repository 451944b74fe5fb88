#include "triggers/definition.h"

#include <fmt/ranges.h>

#include "base/letter_case.h"

namespace gantry::triggers {

TriggerDefinition external_definition(Parameters metadata) {
  const auto source = metadata.extract("source");
  return {.source = source ? source.mapped() : std::string(kDefaultSource), .metadata = std::move(metadata)};
}

std::string to_string(const std::vector<OptionProblem>& problems) {
  std::string text;
  for (const OptionProblem& problem : problems) {
    if (!text.empty()) text += "; ";
    text += problem.key.empty() ? problem.message : fmt::format("{}: {}", problem.key, problem.message);
  }
  return text;
}

std::string normal_addresses(std::string_view text) {
  std::set<std::string> addresses;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(";, \t\r\n"), text.size());
    if (end > 0) addresses.insert(lowered(std::string(text.substr(0, end))));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return fmt::format("{}", fmt::join(addresses, ";"));
}

std::string normal_addresses(const std::vector<std::string>& addresses) {
  return normal_addresses(fmt::format("{}", fmt::join(addresses, ";")));
}

}  // namespace gantry::triggers

#include "triggers/definition.h"

#include <fmt/ranges.h>

#include <boost/container_hash/hash.hpp>

#include "base/letter_case.h"
#include "net/address_list.h"

namespace gantry::triggers {

TriggerDefinition external_definition(Parameters metadata) {
  const auto source = metadata.extract("source");
  return {.source = source ? source.mapped() : std::string(kDefaultSource), .metadata = std::move(metadata)};
}

std::size_t hash_of(const TriggerDefinition& definition) {
  std::size_t hash = boost::hash_range(definition.metadata.begin(), definition.metadata.end());
  boost::hash_combine(hash, definition.object_namespace.value_or(""));
  return hash;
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
  for (const std::string& address : net::split_address_list(text)) addresses.insert(lowered(address));
  return fmt::format("{}", fmt::join(addresses, ";"));
}

std::string normal_addresses(const std::vector<std::string>& addresses) {
  return normal_addresses(fmt::format("{}", fmt::join(addresses, ";")));
}

}  // namespace gantry::triggers

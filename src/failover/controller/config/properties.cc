#include "controller/config/properties.h"

#include "base/letter_case.h"

namespace gantry::controller {

Properties parse_properties(std::string_view text) {
  Properties all;
  for (auto& [name, property] : parse_numbered_properties(text)) all.emplace(name, std::move(property.value));
  return all;
}

std::optional<bool> parse_boolean(std::string_view text) {
  const std::string word = lowered(std::string(text));
  if (word != "true" && word != "false") return std::nullopt;
  return word == "true";
}

}  // namespace gantry::controller

// Removes secrets from text that a server wrote, before that text becomes part of an error.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace gantry {

// Replaces each value of `secrets` with "<NAME>". It also finds the items of a list, and a value whose end was cut off.
std::string redact(std::string_view text, const std::map<std::string, std::string>& secrets);

}  // namespace gantry

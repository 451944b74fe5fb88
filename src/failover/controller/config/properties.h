// Text of a Java properties file. Rule: java.util.Properties.load.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/java_properties.h"

namespace gantry::controller {

using Properties = std::map<std::string, std::string, std::less<>>;

// Never fails: every text is a properties file. Of a name that comes twice the last one counts.
Properties parse_properties(std::string_view text);

// "true" or "false" in any letter case. Java reads every other text as false, which would hide a typo.
std::optional<bool> parse_boolean(std::string_view text);

}  // namespace gantry::controller

// Writes a YAML tree as text, either from scratch or as an edit of the text that it was read from.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "yaml/node.h"

namespace gantry::injection {

// Block style. Numbers and booleans keep their spelling, and a string is quoted if any reader could mistake it.
std::string write_yaml(const yaml::Node& document);

// `text` with the changes from `before`, which was read from it, to `after`. Lines that need no change are copied, with
// their comments. `after` may have new entries at the end of a mapping, and new items anywhere in a list.
//
// Nothing is returned for a document in flow style. Anchors can make the result wrong, so the caller must read it back.
std::optional<std::string> edit_yaml(std::string_view text, const yaml::Node& before, const yaml::Node& after);

// Each line with its line break.
std::vector<std::string_view> lines_of(std::string_view text);

}  // namespace gantry::injection

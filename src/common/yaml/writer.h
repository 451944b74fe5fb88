// Writes YAML in block style. Numbers and booleans keep their spelling, and a string is quoted if a reader of YAML 1.1
// or 1.2 could mistake it.
#pragma once

#include <string>
#include <string_view>

#include "yaml/node.h"

namespace gantry::yaml {

std::string double_quoted(std::string_view text);

// These append lines to `out`. `lead` is what stands before the first: spaces, and the dashes of enclosing lists.
void write_block(const Node& node, std::string lead, std::string& out);
void write_entry(const Entry& entry, const std::string& lead, std::string& out);

}  // namespace gantry::yaml

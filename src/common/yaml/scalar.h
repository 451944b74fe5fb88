// Small texts inside documents: how a plain YAML scalar is resolved, durations, and how a value is shown in an error.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"
#include "yaml/node.h"

namespace gantry::yaml {

// The YAML 1.1 rules that Kubernetes' reader applies to a scalar without quotes.
Node::Type resolve_plain_scalar(std::string_view text);

// A whole decimal number, nothing around it. Errors: invalid_argument (also when out of range).
Result<std::int64_t> parse_integer(std::string_view text);

// A duration as in base/duration.h, in milliseconds.
Result<std::int64_t> parse_duration_ms(std::string_view text);

// For error messages: in quotes, control characters escaped, cut at 60 characters.
std::string quoted(std::string_view text);
std::string shortened(std::string_view text);

}  // namespace gantry::yaml

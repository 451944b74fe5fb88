// The text of a key file: lines of ACCESS_KEY:SECRET_KEY, blank lines and # comments.
#pragma once

#include <string_view>
#include <vector>

#include "base/error.h"
#include "wire/signature.h"

namespace gantry::wire {

struct KeyLine {
  int number = 0;
  Credentials keys;
};

// Ignores a byte order mark, and blanks around each key. An error starts with `before_number` and the line's number,
// and never quotes the line.
Result<std::vector<KeyLine>> parse_key_file(std::string_view text, std::string_view before_number);

}  // namespace gantry::wire

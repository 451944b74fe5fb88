// Turns the bytes of a user's file into UTF-8.
#pragma once

#include <string>
#include <string_view>

namespace gantry {

// Converts UTF-16 that starts with a byte order mark, as Excel and Windows PowerShell write it. What is not valid in it
// becomes U+FFFD. Other bytes stay as they are. The result has no leading byte order mark.
std::string decode_text(std::string_view bytes);

}  // namespace gantry

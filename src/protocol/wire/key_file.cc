#include "wire/key_file.h"

#include <algorithm>
#include <ranges>

#include "base/trim.h"
#include "base/utf8.h"

namespace gantry::wire {

Result<std::vector<KeyLine>> parse_key_file(std::string_view text, std::string_view before_number) {
  text = without_byte_order_marks(text);
  std::vector<KeyLine> lines;
  int number = 0;
  for (const auto part : std::views::split(text, '\n')) {
    ++number;
    const std::string_view line = trimmed(std::string_view(part.begin(), part.end()));
    const auto expected = [&](std::string_view what) {
      return fail(Errc::invalid_argument, "{}{}: expected {}", before_number, number, what);
    };
    if (std::ranges::any_of(line, [](char c) { return c == '\0' || c == '\r'; }))
      return expected("UTF-8 text with LF or CRLF line ends");
    if (line.empty() || line.starts_with('#')) continue;
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos || colon == 0 || colon + 1 == line.size())
      return expected("ACCESS_KEY:SECRET_KEY");
    KeyLine& added = lines.emplace_back();
    added.number = number;
    added.keys.access_key = trimmed(line.substr(0, colon));
    added.keys.secret_key = trimmed(line.substr(colon + 1));
  }
  return lines;
}

}  // namespace gantry::wire

#include "base/utf8.h"

#include <boost/locale/utf.hpp>
#include <iterator>

namespace gantry {

namespace utf = boost::locale::utf;

CodePoint next_code_point(std::string_view text) {
  const auto* next = text.begin();
  const utf::code_point value = utf::utf_traits<char>::decode(next, text.end());
  if (!utf::is_valid_codepoint(value)) return {kReplacementCharacter, 1};
  return {value, static_cast<std::size_t>(next - text.begin())};
}

void append_code_point(char32_t code_point, std::string& out) {
  const char32_t valid = utf::is_valid_codepoint(code_point) ? code_point : kReplacementCharacter;
  utf::utf_traits<char>::encode(valid, std::back_inserter(out));
}

std::string as_utf8(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const auto [point, bytes] = next_code_point(text);
    append_code_point(point, out);
    text.remove_prefix(bytes);
  }
  return out;
}

}  // namespace gantry

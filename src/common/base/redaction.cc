#include "base/redaction.h"

#include <algorithm>
#include <cctype>
#include <vector>

#include "base/trim.h"

namespace gantry {
namespace {

// A match of this length counts anywhere. A shorter value must be a whole word, or "1" would mangle every number.
constexpr std::size_t kDistinctBytes = 8;
constexpr std::size_t kListItemBytesMin = 4;

bool inside_word(std::string_view text, std::size_t at) {
  const auto is_word = [&](std::size_t i) { return std::isalnum(static_cast<unsigned char>(text[i])) != 0; };
  return at > 0 && at < text.size() && is_word(at - 1) && is_word(at);
}

// For each byte of the text, the name of a secret that covers it, or null.
using Coverage = std::vector<const std::string*>;

void cover(std::string_view text, std::string_view secret, const std::string& name, Coverage& coverage) {
  if (secret.empty()) return;
  const std::string_view start = secret.substr(0, kDistinctBytes);
  for (std::size_t at = text.find(start); at != std::string_view::npos; at = text.find(start, at + 1)) {
    const auto length = static_cast<std::size_t>(std::ranges::mismatch(secret, text.substr(at)).in1 - secret.begin());
    if (length < kDistinctBytes && (inside_word(text, at) || inside_word(text, at + length))) continue;
    for (std::size_t i = at; i < at + length; ++i) coverage[i] = &name;
  }
}

}  // namespace

std::string redact(std::string_view text, const std::map<std::string, std::string>& secrets) {
  Coverage coverage(text.size());
  for (const auto& [name, value] : secrets) {
    cover(text, trimmed(value), name, coverage);
    for (std::string_view rest = value; !rest.empty();) {
      const std::size_t end = std::min(rest.find_first_of(",;=:/@\"\\ \t\r\n"), rest.size());
      if (end >= kListItemBytesMin) cover(text, rest.substr(0, end), name, coverage);
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  }
  std::string redacted;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (coverage[i] == nullptr) {
      redacted += text[i];
    } else if (i == 0 || coverage[i - 1] == nullptr) {
      redacted += "<" + *coverage[i] + ">";
    }
  }
  return redacted;
}

}  // namespace gantry

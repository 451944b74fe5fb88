#include "yaml/writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "base/letter_case.h"
#include "base/utf8.h"
#include "yaml/scalar.h"

namespace gantry::yaml {
namespace {

// Such as True, 1e3, 0x1F, 1_000, 12:30 or a date.
bool has_other_type(std::string_view text) {
  constexpr std::string_view kWords[] = {"true", "false", "null", "~",    "yes",   "no", "on", "off",
                                         "y",    "n",     ".inf", ".nan", "+.inf", "<<", "="};
  std::string word = lowered(std::string(text));
  if (std::ranges::find(kWords, word) != std::end(kWords) || resolve_plain_scalar(text) != Node::Type::text)
    return true;
  std::erase(word, '_');
  const std::size_t after_digits = word.find_first_not_of("+0123456789");
  const bool is_date = after_digits == 4 && word[after_digits] == '-';
  const bool is_base_60 =
      after_digits == word.find(':') && word.find_first_not_of("+0123456789:.") == std::string::npos;
  char* end = nullptr;
  (void)std::strtod(word.c_str(), &end);
  return !word.empty() && (*end == '\0' || is_date || is_base_60 || word.starts_with("0b") || word.starts_with("0o") ||
                           word.find_first_not_of("0123456789.-") == std::string::npos);
}

std::string string_scalar(std::string_view text) {
  const bool is_flag = text.size() > 2 && text.starts_with("--") && lower(text[2]) >= 'a' && lower(text[2]) <= 'z';
  const bool has_indicator = text.empty() || text.starts_with("...") || text.contains(": ") || text.contains(" #") ||
                             text.ends_with(':') || text.ends_with(' ') ||
                             (!is_flag && std::string_view(" -?:,[]{}#&*!|>'\"%@`").contains(text.front()));
  std::string in_quotes = double_quoted(text);
  const bool has_escapes = in_quotes.size() != text.size() + 2;
  return has_indicator || has_escapes || has_other_type(text) ? in_quotes : std::string(text);
}

bool has_children(const Node& node) { return !node.items.empty() || !node.entries.empty(); }

std::string leaf_text(const Node& node) {
  if (node.kind == Node::Kind::scalar) return node.type == Node::Type::text ? string_scalar(node.text) : node.text;
  if (node.kind == Node::Kind::null) return "null";
  return node.kind == Node::Kind::sequence ? "[]" : "{}";
}

}  // namespace

std::string double_quoted(std::string_view text) {
  std::string out = "\"";
  while (!text.empty()) {
    auto [c, bytes] = next_code_point(text);
    // yaml-cpp turns the escapes \N and \_ into single bytes instead of UTF-8.
    if (bytes == 1) c = static_cast<unsigned char>(text.front());
    const bool is_special = c == 0x2028 || c == 0x2029 || c == 0xfeff || c == 0xfffe || c == 0xffff;
    if (c == '\n') {
      out += "\\n";
    } else if (c < 0x20 || (c >= 0x7f && c <= 0xa0) || is_special) {
      out += fmt::format("\\u{:04x}", static_cast<std::uint32_t>(c));
    } else {
      if (c == '"' || c == '\\') out += '\\';
      out += text.substr(0, bytes);
    }
    text.remove_prefix(bytes);
  }
  return out + '"';
}

void write_entry(const Entry& entry, const std::string& lead, std::string& out) {
  constexpr std::size_t kImplicitKeyBytesMax = 1000;  // YAML needs "?" before a key of over 1,024 characters.
  const std::string key = string_scalar(entry.key);
  out += lead + (key.size() <= kImplicitKeyBytesMax ? key : "? " + key + "\n" + std::string(lead.size(), ' ')) + ":";
  if (!has_children(entry.value)) return write_block(entry.value, " ", out);
  out += '\n';
  write_block(entry.value, std::string(lead.size() + 2, ' '), out);
}

void write_block(const Node& node, std::string lead, std::string& out) {
  if (!has_children(node)) out += lead + leaf_text(node) + '\n';
  for (const Node& item : node.items) {
    write_block(item, lead + "- ", out);
    std::ranges::fill(lead, ' ');
  }
  for (const Entry& entry : node.entries) {
    write_entry(entry, lead, out);
    std::ranges::fill(lead, ' ');
  }
}

}  // namespace gantry::yaml

#include "yaml/scalar.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <optional>

#include "base/duration.h"
#include "base/parse_number.h"

namespace gantry::yaml {
namespace {

constexpr std::array<std::string_view, 22> kBooleans = {"y",  "Y",  "yes",  "Yes",  "YES",  "n",     "N",     "no",
                                                        "No", "NO", "true", "True", "TRUE", "false", "False", "FALSE",
                                                        "on", "On", "ON",   "off",  "Off",  "OFF"};

bool is_digit(char c) { return c >= '0' && c <= '9'; }

bool is_integer(std::string_view text) {
  if (!text.empty() && (text[0] == '-' || text[0] == '+')) text.remove_prefix(1);
  auto all = [](std::string_view digits, std::string_view alphabet) {
    return !digits.empty() && digits.find_first_not_of(alphabet) == std::string_view::npos;
  };
  if (text.starts_with("0x")) return all(text.substr(2), "0123456789abcdefABCDEF_");
  if (text.starts_with("0b")) return all(text.substr(2), "01_");
  if (text.starts_with("0o")) return all(text.substr(2), "01234567_");
  return !text.empty() && is_digit(text[0]) && all(text, "0123456789_");
}

bool is_real(std::string_view text) {
  if (!text.empty() && (text[0] == '-' || text[0] == '+')) text.remove_prefix(1);
  if (text == ".inf" || text == ".Inf" || text == ".INF" || text == ".nan" || text == ".NaN" || text == ".NAN")
    return true;
  std::size_t i = 0, digits = 0;
  while (i < text.size() && is_digit(text[i])) ++i, ++digits;
  if (i < text.size() && text[i] == '.') {
    ++i;
    while (i < text.size() && is_digit(text[i])) ++i, ++digits;
  }
  if (digits == 0) return false;
  if (i < text.size() && (text[i] == 'e' || text[i] == 'E')) {
    ++i;
    if (i < text.size() && (text[i] == '-' || text[i] == '+')) ++i;
    const std::size_t from = i;
    while (i < text.size() && is_digit(text[i])) ++i;
    if (i == from) return false;
  }
  return i == text.size();
}

}  // namespace

Node::Type resolve_plain_scalar(std::string_view text) {
  if (std::ranges::find(kBooleans, text) != kBooleans.end()) return Node::Type::boolean;
  if (is_integer(text)) return Node::Type::integer;
  if (is_real(text)) return Node::Type::real;
  return Node::Type::text;
}

Result<std::int64_t> parse_integer(std::string_view text) {
  const auto value = parse_number<std::int64_t>(text);
  if (!value) return fail(Errc::invalid_argument, "expected an integer, got {}", quoted(text));
  return *value;
}

Result<std::int64_t> parse_duration_ms(std::string_view text) {
  const auto ns = parse_duration_ns(text);
  if (!ns) return fail(Errc::invalid_argument, "expected a duration such as 500ms, 2s or 1m30s, got {}", quoted(text));
  return (*ns + 500'000) / 1'000'000;
}

std::string shortened(std::string_view text) {
  std::string out;
  for (char c : text) {
    if (out.size() >= 60) {
      // not in the middle of a UTF-8 character
      while (!out.empty() && (static_cast<unsigned char>(out.back()) & 0xC0) == 0x80) out.pop_back();
      if (!out.empty() && static_cast<unsigned char>(out.back()) >= 0xC0) out.pop_back();
      return out + "...";
    }
    if (c == '\n') {
      out += "\\n";
    } else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) {
      out += '?';
    } else {
      out += c;
    }
  }
  return out;
}

std::string quoted(std::string_view text) { return '"' + shortened(text) + '"'; }

}  // namespace gantry::yaml

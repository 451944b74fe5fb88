// Typed headers from one declarative table a header. A header is a struct with a static `table()`:
//
//   struct PullMessageRequestHeader {
//     std::string consumer_group;
//     std::int64_t queue_offset = 0;
//     std::optional<std::string> subscription;
//     static constexpr auto table() {
//       return std::tuple{field("consumerGroup", &PullMessageRequestHeader::consumer_group),
//                         field("queueOffset", &PullMessageRequestHeader::queue_offset),
//                         field("subscription", &PullMessageRequestHeader::subscription)};
//     }
//   };
//
// std::optional members may be missing on the wire and are not written when empty; all others are required unless
// declared with `field_or` (a missing one keeps the member's default). Types: bool, integers, std::string, enums are
// not: keep the integer. Values on the wire are decimal text, as Java's CommandCustomHeader writes them.
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "base/error.h"
#include "base/parse_number.h"
#include "wire/command.h"

namespace gantry::wire {

template <class Header, class Value>
struct FieldOf {
  std::string_view name;
  Value Header::* member;
  bool required;
};

template <class Header, class Value>
constexpr FieldOf<Header, Value> field(std::string_view name, Value Header::* member) {
  return {name, member, true};
}

template <class Header, class Value>
constexpr FieldOf<Header, Value> field_or(std::string_view name, Value Header::* member) {
  return {name, member, false};
}

namespace fields_detail {

template <class T>
inline constexpr bool is_optional = false;
template <class T>
inline constexpr bool is_optional<std::optional<T>> = true;

Error missing(std::string_view name);
Error malformed(std::string_view name, std::string_view expected, std::string_view found);

// The usual integer, which std::from_chars reads at three times the cost. nullopt for any other text.
std::optional<std::int64_t> plain_digits(std::string_view text);

// Left to itself, g++ inlines this early in only one pass of a profile-guided build, and then rejects the profile.
[[gnu::always_inline]] inline bool parse(std::string_view text, std::string& out) {
  out.clear();  // Appending costs less than assigning.
  out.append(text);
  return true;
}

// As Java's Boolean.parseBoolean: "true" in any case is true, and all else is false. The C++ client sends "0".
inline bool parse(std::string_view text, bool& out) {
  out = text.size() == 4 && (text[0] | 0x20) == 't' && (text[1] | 0x20) == 'r' && (text[2] | 0x20) == 'u' &&
        (text[3] | 0x20) == 'e';
  return true;
}

template <std::integral T>
bool parse(std::string_view text, T& out) {
  if (const auto number = plain_digits(text); number && std::in_range<T>(*number)) {
    out = static_cast<T>(*number);
    return true;
  }
  if (parse_number(text, out)) return true;
  return text.starts_with('+') && !text.starts_with("+-") && parse_number(text.substr(1), out);
}

template <class T>
bool parse(std::string_view text, std::optional<T>& out) {
  return parse(text, out.emplace());
}

inline void write(Fields& fields, std::string_view name, const std::string& value) { fields.add(name, value); }
inline void write(Fields& fields, std::string_view name, bool value) { fields.add(name, value ? "true" : "false"); }

template <std::integral T>
void write(Fields& fields, std::string_view name, T value) {
  char text[24];
  auto [end, error] = std::to_chars(text, text + sizeof text, value);
  fields.add(name, std::string_view(text, static_cast<std::size_t>(end - text)));
}

template <class T>
void write(Fields& fields, std::string_view name, const std::optional<T>& value) {
  if (value) write(fields, name, *value);
}

// Handles a field that is missing, or that parse() has rejected. False if that is an error, which `error` then holds.
template <class Value>
bool skip(std::string_view name, bool required, std::optional<std::string_view> text, Value& value,
          std::optional<Error>& error) {
  // Clients write an unset number as "" or "null". Java skips such a field.
  if ((!required || is_optional<Value>) && (!text || text->empty() || *text == "null")) {
    if constexpr (is_optional<Value>) {
      if (text) value.reset();
    }
    return true;
  }
  error = text ? malformed(name, "an integer", *text) : missing(name);
  return false;
}

// Owner is Header or a base of it: SendMessageRequestHeaderV2 is the same struct under other names.
template <class Owner, class Value, class Header>
[[gnu::always_inline]] inline bool read(const std::optional<std::string_view>& text, const FieldOf<Owner, Value>& field,
                                        Header& header, std::optional<Error>& error) {
  Value& value = header.*(field.member);
  return (text && parse(*text, value)) || skip(field.name, field.required, text, value, error);
}

// One pass over the fields. The names are constants here, so comparing one takes a few instructions.
template <class Header, std::size_t... Index>
Result<Header> decode(const Fields& fields, std::index_sequence<Index...>) {
  static constexpr auto kTable = Header::table();
  [[maybe_unused]] std::array<std::optional<std::string_view>, sizeof...(Index)> texts;
  for ([[maybe_unused]] const Fields::Entry entry : fields) {
    ((entry.first.size() == std::get<Index>(kTable).name.size() &&
              std::memcmp(entry.first.data(), std::get<Index>(kTable).name.data(), std::get<Index>(kTable).name.size()) == 0
          ? void(std::get<Index>(texts) = entry.second)
          : void()),
     ...);
  }
  Result<Header> header;
  std::optional<Error> error;
  if (!(read(std::get<Index>(texts), std::get<Index>(kTable), *header, error) && ...))
    header = std::unexpected(std::move(*error));
  return header;
}

}  // namespace fields_detail

// Reads a typed header. The error names the field, what was expected and what was found.
template <class Header>
Result<Header> decode_header(const Fields& fields) {
  return fields_detail::decode<Header>(fields, std::make_index_sequence<std::tuple_size_v<decltype(Header::table())>>());
}

// Appends a typed header to `fields` in the order of its table.
template <class Header>
void encode_header(const Header& header, Fields& fields) {
  std::apply([&](const auto&... field) { (fields_detail::write(fields, field.name, header.*(field.member)), ...); },
             Header::table());
}

// A request of ours with a typed header.
template <class Header>
Command make_request(std::int32_t code, const Header& header) {
  Command command = make_request(code);
  encode_header(header, command.fields);
  return command;
}

}  // namespace gantry::wire

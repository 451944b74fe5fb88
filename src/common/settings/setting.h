// A setting, declared once for the command line and the configuration file.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/error.h"

namespace gantry::yaml {
class Reading;
struct Node;
}  // namespace gantry::yaml

namespace gantry::settings {

// The kinds of value. Each `set` stores a value that was given. Its error need not name the setting.
struct Switch {
  std::function<void()> set;
  std::function<void()> clear{};  // For `false`. Empty: that has no effect.
};
struct Text {
  std::function<Result<void>(const std::string&)> set;
  std::string default_text{};
  std::vector<std::string_view> choices{};  // Empty: any text.
};
struct File {  // An empty name is an error, because it is usually a variable that is not set.
  std::function<Result<void>(const std::string&)> set;
};
struct Integer {
  std::function<void(std::int64_t)> set;
  std::int64_t min = 0, max = 0;
  std::optional<std::int64_t> default_value{};
};
struct Size {  // Only for flags: bytes, or with a unit such as 4mb.
  std::function<void(std::uint64_t)> set;
  std::uint64_t default_bytes = 0;
};
struct Duration {
  std::function<Result<void>(std::int64_t ms)> set;
  std::string default_text{};
};
struct List {  // A repeated flag, or a YAML list.
  std::function<Result<void>(const std::vector<std::string>&)> set;
  std::string_view item_name = "TEXT";
  bool splits_at_commas = false;
};
struct Nested {  // Only for the file: a value with a reader of its own.
  std::function<void(yaml::Reading&, const yaml::Node&)> read;
};

struct Setting {
  std::string_view flag;  // Empty: it is only in the file.
  std::string_view help;
  std::variant<Switch, Text, File, Integer, Size, Duration, List, Nested> value;
  std::string_view key{};                // Its path in the file, such as "xds.tls.ca". Empty: it is only a flag.
  std::string_view needs{}, excludes{};  // Other flags.
  std::string_view variable{};           // The environment variable that gives a flag's value.
  std::string_view group{};              // Its heading in --help.
  bool is_required = false;              // In the file, if its section is there.
};

// The rows refer to the object that they set, which must outlive them.
using Table = std::vector<Setting>;

// `set` functions that store the value unchanged.
inline auto store(std::string& target) {
  return [&target](const std::string& text) -> Result<void> {
    target = text;
    return {};
  };
}
inline auto turn_on(bool& target) {
  return [&target] { target = true; };
}
inline auto store_list(std::vector<std::string>& target) {
  return [&target](const std::vector<std::string>& texts) -> Result<void> {
    target = texts;
    return {};
  };
}
template <class Number>
auto store_number(Number& target) {
  return [&target](auto number) { target = static_cast<Number>(number); };
}

// Kinds that show the target's present value as their default.
inline Switch toggle(bool& target) {
  return {turn_on(target), [&target] { target = false; }};
}
inline Text text_of(std::string& target) { return {store(target), target}; }
template <class Number>
Integer count_of(Number& target, std::int64_t min, std::int64_t max) {
  return {store_number(target), min, max, static_cast<std::int64_t>(target)};
}
template <class Number>
Size size_of(Number& target) {
  return {store_number(target), target};
}

// An empty value, as from a variable that is not set, leaves the default.
template <class Set>
auto unless_empty(Set set) {
  return [set](const std::string& text) { return text.empty() ? Result<void>() : set(text); };
}

// An optional part of a configuration exists once one of its settings is given.
template <class T>
T& present(std::optional<T>& part) {
  return part ? *part : part.emplace();
}
template <class T>
auto store_in(std::optional<T>& part, std::string T::* member) {
  return [&part, member](const std::string& text) { return store(present(part).*member)(text); };
}

// A `set` function that stores the result of `parse`.
template <class Target, class Parse>
auto store_parsed(Target& target, Parse parse) {
  return [&target, parse](const auto& text) -> Result<void> {
    auto parsed = parse(text);
    if (!parsed) return std::unexpected(parsed.error());
    target = std::move(*parsed);
    return {};
  };
}

}  // namespace gantry::settings

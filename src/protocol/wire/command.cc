#include "wire/command.h"

#include <algorithm>
#include <functional>

#include "wire/codes.h"
#include "wire/fields.h"

namespace gantry::wire {
namespace {

// By std::greater_equal, which orders pointers into different objects too.
bool is_within(std::string_view part, std::string_view whole) {
  return std::greater_equal()(part.data(), whole.data()) &&
         std::less_equal()(part.data() + part.size(), whole.data() + whole.size());
}

[[gnu::noinline]] void add_copy(Fields& fields, std::string_view key, std::string_view value) {
  fields.add(std::string(key), std::string(value));
}

}  // namespace

[[gnu::flatten]] std::optional<std::string_view> Fields::find(std::string_view key) const {
  for (std::size_t place = places_.size(); place-- > 0;) {
    if (places_.data()[place].name_bytes != key.size()) continue;
    const auto [name, value] = at(places_[place]);
    // All field names of a send are one letter long. Checking the first byte saves a memcmp call for each.
    if ((key.empty() || name[0] == key[0]) && (key.size() == 1 || name == key)) return value;
  }
  return std::nullopt;
}

bool Fields::holds(std::string_view text) const {
  return !text.empty() && is_within(text, {text_.data(), text_.size()});
}

std::uint32_t Fields::append(std::string_view text) {
  const std::size_t place = text_.size();
  text_.insert(text_.end(), text.begin(), text.end());
  return static_cast<std::uint32_t>(place);
}

[[gnu::flatten]] void Fields::add(std::string_view key, std::string_view value) {
  if (holds(key) || holds(value)) return add_copy(*this, key, value);
  read_bytes_ = 0;
  if (places_.capacity() == 0) {  // Room for a usual header saves ten reallocations.
    places_.reserve(16);
    text_.reserve(256);
  }
  places_.push_back(
      {append(key), static_cast<std::uint32_t>(key.size()), append(value), static_cast<std::uint32_t>(value.size())});
}

void Fields::set(std::string_view key, std::string_view value) {
  const auto place =
      std::find_if(places_.rbegin(), places_.rend(), [&](const Place& each) { return at(each).first == key; });
  if (place == places_.rend()) return add(key, value);
  if (holds(value)) return set(key, std::string(value));
  read_bytes_ = 0;
  place->value = append(value);
  place->value_bytes = static_cast<std::uint32_t>(value.size());
}

void Fields::erase(std::string_view key) {
  if (std::erase_if(places_, [&](const Place& each) { return at(each).first == key; }) > 0) read_bytes_ = 0;
}

bool Fields::operator==(const Fields& other) const { return std::ranges::equal(*this, other); }

Fields::Reader::Reader(Fields& fields, Serialization form, std::string_view text) : fields_(fields), text_(text) {
  fields_.form_ = form;
  fields_.text_.reserve(text.size() + text.size() / 2);  // Unescaped values are appended.
  fields_.text_.assign(text.begin(), text.end());
  fields_.places_.reserve(16);
}

std::uint32_t Fields::Reader::place_of(std::string_view part) {
  return is_within(part, text_) ? static_cast<std::uint32_t>(part.data() - text_.data()) : fields_.append(part);
}

[[gnu::flatten]] void Fields::Reader::add(std::string_view key, std::string_view value) {
  fields_.places_.push_back({place_of(key), static_cast<std::uint32_t>(key.size()), place_of(value),
                             static_cast<std::uint32_t>(value.size())});
}

Command make_request(std::int32_t code) {
  Command command;
  command.code = code;
  command.version = kVersion;
  return command;
}

Command make_response(const Command& request, std::int32_t response_code, std::string_view remark) {
  Command response;
  response.code = response_code;
  response.version = kVersion;
  response.opaque = request.opaque;
  response.flag = Command::kResponseFlag;
  response.remark.assign(remark);
  response.serialization = request.serialization;
  return response;
}

namespace fields_detail {

std::optional<std::int64_t> plain_digits(std::string_view text) {
  constexpr std::size_t kDigitsMax = 18;  // These cannot overflow.
  if (text.empty() || text.size() > kDigitsMax) return std::nullopt;
  std::int64_t number = 0;
  for (const char c : text) {
    const auto digit = static_cast<unsigned char>(c - '0');
    if (digit > 9) return std::nullopt;
    number = number * 10 + digit;
  }
  return number;
}

Error missing(std::string_view name) {
  return Error{Errc::invalid_argument, fmt::format("header field {} is missing", name)};
}

Error malformed(std::string_view name, std::string_view expected, std::string_view found) {
  constexpr std::size_t kShownMax = 64;  // the peer's text goes into logs and remarks: keep it short
  return Error{Errc::invalid_argument,
               fmt::format("header field {}: expected {}, got \"{}\"", name, expected, found.substr(0, kShownMax))};
}

}  // namespace fields_detail

}  // namespace gantry::wire

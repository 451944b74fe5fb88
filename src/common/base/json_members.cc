#include "base/json_members.h"

namespace gantry {
namespace {

const boost::json::value& value_or_null(const boost::json::value* value) {
  static const boost::json::value null;
  return value != nullptr ? *value : null;
}

}  // namespace

const boost::json::value& member_in(JsonParent parent, std::string_view key) {
  return value_or_null(parent.object() != nullptr ? parent.object()->if_contains(key) : nullptr);
}

const boost::json::value& value_at(const boost::json::value& root, std::string_view pointer) {
  boost::system::error_code missing;
  return value_or_null(root.find_pointer(pointer, missing));
}

std::string_view json_string(const boost::json::value& value) {
  return value.is_string() ? std::string_view(value.get_string()) : std::string_view();
}

std::string_view text_in(JsonParent parent, std::string_view key) { return json_string(member_in(parent, key)); }

std::optional<std::int64_t> integer_in(JsonParent parent, std::string_view key) {
  const boost::json::value& value = member_in(parent, key);
  return value.is_int64() ? std::optional(value.get_int64()) : std::nullopt;
}

std::optional<double> real_in(JsonParent parent, std::string_view key) {
  const boost::json::value& value = member_in(parent, key);
  return value.is_number() ? std::optional(value.to_number<double>()) : std::nullopt;
}

const boost::json::object* object_in(JsonParent parent, std::string_view key) {
  return member_in(parent, key).if_object();
}

const boost::json::array& items_in(JsonParent parent, std::string_view key) {
  static const boost::json::array empty;
  const boost::json::array* items = member_in(parent, key).if_array();
  return items != nullptr ? *items : empty;
}

}  // namespace gantry

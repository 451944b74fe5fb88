// Reads the members of JSON from another program, in which any of them may be missing or have another type.
// Nothing throws. References and views last as long as the parent.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string_view>

namespace gantry {

// An object, or any value or null pointer, which then has no members.
class JsonParent {
 public:
  // NOLINTBEGIN(google-explicit-constructor): callers pass whichever they have.
  JsonParent(const boost::json::object* object) : object_(object) {}
  JsonParent(const boost::json::object& object) : object_(&object) {}
  JsonParent(const boost::json::value& value) : object_(value.if_object()) {}
  // NOLINTEND(google-explicit-constructor)
  JsonParent(boost::json::object&&) = delete;
  JsonParent(boost::json::value&&) = delete;

  const boost::json::object* object() const { return object_; }

 private:
  const boost::json::object* object_;
};

// These two return JSON's null for what is missing.
const boost::json::value& member_in(JsonParent parent, std::string_view key);
const boost::json::value& value_at(const boost::json::value& root, std::string_view pointer);
void value_at(boost::json::value&& root, std::string_view pointer) = delete;

// Each of these is empty, or null, unless the value has its type.
std::string_view json_string(const boost::json::value& value);
std::string_view text_in(JsonParent parent, std::string_view key);
std::optional<std::int64_t> integer_in(JsonParent parent, std::string_view key);
std::optional<double> real_in(JsonParent parent, std::string_view key);  // Integers count too.
const boost::json::object* object_in(JsonParent parent, std::string_view key);
const boost::json::array& items_in(JsonParent parent, std::string_view key);

template <class T>
boost::json::value or_null(const std::optional<T>& value) {
  return value ? boost::json::value(*value) : boost::json::value(nullptr);
}

inline boost::json::value text_or_null(std::string_view text) {
  return text.empty() ? boost::json::value() : boost::json::value(text);
}

}  // namespace gantry

#include "wire/fastjson_ref.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <string_view>

namespace gantry::wire {
namespace {

namespace json = boost::json;

constexpr std::size_t kCopyDepthMax = 64;

class Resolver {
 public:
  Resolver(json::value& root, const CopyLimits& limits) : root_(root), left_(limits) {}

  Result<void> resolve(json::value& value, std::size_t depth) {
    if (depth > kCopyDepthMax) return fail(Errc::corrupt, "JSON: references that refer to each other");
    if (json::array* array = value.if_array()) {
      for (json::value& item : *array) {
        Result<void> result = resolve(item, depth + 1);
        if (!result) return result;
      }
    } else if (json::object* object = value.if_object()) {
      if (const json::value* path = object->if_contains("$ref"); path != nullptr && object->size() == 1) {
        return replace(value, *path, depth);
      }
      for (auto& member : *object) {
        Result<void> result = resolve(member.value(), depth + 1);
        if (!result) return result;
      }
    }
    return {};
  }

 private:
  Result<void> replace(json::value& value, const json::value& path, std::size_t depth) {
    const json::value* target = path.is_string() ? find(path.get_string()) : nullptr;
    if (target == nullptr) return fail(Errc::corrupt, "JSON: a reference that leads nowhere");
    // what was seen before cannot contain this reference, unless it is circular
    if (!take(*target)) return fail(Errc::resource_exhausted, "JSON: the $ref references expand beyond the size limit");
    json::value copy = *target;
    value = std::move(copy);
    return resolve(value, depth + 1);
  }

  // Of what is left, this value with all that it holds. False: there is not so much.
  bool take(const json::value& value) {
    if (left_.values == 0) return false;
    --left_.values;
    if (const json::string* text = value.if_string()) return take_bytes(text->size());
    if (const json::array* array = value.if_array())
      return std::ranges::all_of(*array, [this](const json::value& item) { return take(item); });
    const json::object* object = value.if_object();
    return object == nullptr || std::ranges::all_of(*object, [this](const auto& member) {
             return take_bytes(member.key().size()) && take(member.value());
           });
  }
  bool take_bytes(std::size_t bytes) {
    if (bytes > left_.bytes) return false;
    left_.bytes -= bytes;
    return true;
  }

  // "$.member[3].other\.member": from the root, with backslashes before characters that would end a name.
  const json::value* find(std::string_view path) const {
    if (!path.starts_with('$')) return nullptr;
    path.remove_prefix(1);
    const json::value* at = &root_;
    while (at != nullptr && !path.empty()) {
      if (path.starts_with('[')) {
        at = element(*at, path);
      } else if (path.starts_with('.')) {
        path.remove_prefix(1);
        at = member(*at, path);
      } else {
        return nullptr;
      }
    }
    return at;
  }

  static const json::value* element(const json::value& value, std::string_view& path) {
    std::size_t index = 0;
    auto [end, error] = std::from_chars(path.data() + 1, path.data() + path.size(), index);
    const auto used = static_cast<std::size_t>(end - path.data());
    if (error != std::errc{} || used == path.size() || path[used] != ']') return nullptr;
    path.remove_prefix(used + 1);
    const json::array* array = value.if_array();
    return array != nullptr ? array->if_contains(index) : nullptr;
  }

  static const json::value* member(const json::value& value, std::string_view& path) {
    std::string name;
    while (!path.empty() && path[0] != '.' && path[0] != '[') {
      if (path[0] == '\\' && path.size() > 1) path.remove_prefix(1);
      name.push_back(path[0]);
      path.remove_prefix(1);
    }
    const json::object* object = value.if_object();
    return object != nullptr ? object->if_contains(name) : nullptr;
  }

  json::value& root_;
  CopyLimits left_;
};

}  // namespace

Result<void> resolve_references(boost::json::value& root, const CopyLimits& limits) {
  return Resolver(root, limits).resolve(root, 0);
}

}  // namespace gantry::wire

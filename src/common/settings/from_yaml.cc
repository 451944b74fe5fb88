#include "settings/from_yaml.h"

#include <set>

namespace gantry::settings {
namespace {

// Reads one value of a setting, and stores it unless it has a problem.
struct ValueReader {
  yaml::Reading& reading;
  const yaml::Node& node;

  void operator()(const Switch& value) const {
    const auto is_on = read(yaml::boolean());
    if (is_on == true) value.set();
    if (is_on == false && value.clear) value.clear();
  }
  void operator()(const Text& value) const {
    if (const auto text = read(value.choices.empty() ? yaml::word() : yaml::one_of(value.choices)))
      report(value.set(*text));
  }
  void operator()(const File& value) const { (*this)(Text{value.set}); }
  void operator()(const Integer& value) const {
    const auto reader = yaml::integer(static_cast<std::int32_t>(value.min), static_cast<std::int32_t>(value.max));
    if (const auto number = read(reader)) value.set(*number);
  }
  void operator()(const Size&) const { reading.expected(node, "this setting as a flag"); }
  void operator()(const Nested& value) const { value.read(reading, node); }
  void operator()(const Duration& value) const {
    if (const auto ms = read(yaml::duration_ms())) report(value.set(*ms));
  }
  void operator()(const List& value) const {
    if (const auto items = read(yaml::list_of(yaml::word()))) report(value.set(*items));
  }

  template <class T>
  std::optional<T> read(const yaml::Reader<T>& reader) const {
    const std::size_t before = reading.problems().size();
    T value{};
    reader(reading, node, value);
    return reading.problems().size() == before ? std::optional(std::move(value)) : std::nullopt;
  }
  void report(const Result<void>& stored) const {
    if (!stored) reading.problem(node.line, stored.error().message);
  }
};

}  // namespace

void read_section(const Table& table, std::string_view path, yaml::Reading& reading, const yaml::Node& node) {
  const std::string prefix = path.empty() ? "" : std::string(path) + ".";
  struct Section {
    std::monostate unused;  // The rows refer to their own targets.
  };
  yaml::Schema<Section> schema;
  std::set<std::string_view> names;
  for (const Setting& setting : table) {
    if (setting.key.empty() || !setting.key.starts_with(prefix)) continue;
    const std::string_view child = setting.key.substr(0, setting.key.find('.', prefix.size()));
    if (!names.insert(child).second) continue;
    const yaml::Reader<std::monostate> reader = [&, child](yaml::Reading& inner, const yaml::Node& value, auto&) {
      if (child == setting.key) return std::visit(ValueReader{inner, value}, setting.value);
      read_section(table, child, inner, value);
    };
    if (setting.is_required && child == setting.key) {
      schema.required(child.substr(prefix.size()), &Section::unused, reader);
    } else {
      schema.optional(child.substr(prefix.size()), &Section::unused, reader);
    }
  }
  Section nothing;
  schema.read(reading, node, nothing);
}

}  // namespace gantry::settings

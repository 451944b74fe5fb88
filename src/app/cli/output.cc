#include "cli/output.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <map>

#include "base/escape.h"
#include "base/json_text.h"
#include "base/utf8.h"
#include "net/fatal_error.h"
#include "yaml/writer.h"

namespace gantry::cli {
namespace {

namespace json = boost::json;

bool is_number(std::string_view text) {
  if (text.empty() || text == "-") return text == "-";
  return std::all_of(text.begin(), text.end(), [](unsigned char c) { return std::isdigit(c) || c == '.' || c == '-'; });
}

yaml::Node to_node(const json::value& value) {
  yaml::Node node;
  if (const json::object* object = value.if_object()) {
    node.kind = yaml::Node::Kind::mapping;
    for (const auto& [name, member] : *object) node.entries.push_back({as_utf8(name), 0, to_node(member)});
  } else if (const json::array* array = value.if_array()) {
    node.kind = yaml::Node::Kind::sequence;
    for (const json::value& item : *array) node.items.push_back(to_node(item));
  } else {
    node.kind = yaml::Node::Kind::scalar;
    node.type = value.is_string() ? yaml::Node::Type::text : yaml::Node::Type::real;  // Only text gets quotes.
    node.text = value.is_string() ? as_utf8(value.get_string()) : json_text(value);
  }
  return node;
}

}  // namespace

void add_output_option(CLI::App& command, Format& format) {
  static const std::map<std::string, Format> kFormats = {
      {"table", Format::table}, {"json", Format::json}, {"yaml", Format::yaml}};
  command
      .add_option_function<std::string>(
          "--output,-o", [&format](const std::string& name) { format = kFormats.at(name); }, "table, json or yaml")
      ->check(CLI::IsMember({"table", "json", "yaml"}))
      ->type_name("FORMAT");
}

std::string to_table(const std::vector<std::vector<std::string>>& rows) {
  std::vector<Align> alignment;
  for (std::size_t r = 0; r < rows.size(); ++r) {
    alignment.resize(std::max(alignment.size(), rows[r].size()), Align::right);
    for (std::size_t c = 0; c < rows[r].size(); ++c) {
      if (r > 0 && !is_number(rows[r][c])) alignment[c] = Align::left;
    }
  }
  return to_table(rows, std::move(alignment));
}

std::string to_table(const std::vector<std::vector<std::string>>& rows, std::vector<Align> alignment) {
  std::vector<std::vector<std::string>> escaped = rows;
  std::vector<std::size_t> widths;
  for (auto& row : escaped) {
    std::ranges::transform(row, row.begin(), escape_line);
    widths.resize(std::max(widths.size(), row.size()), 0);
    for (std::size_t c = 0; c < row.size(); ++c) widths[c] = std::max(widths[c], row[c].size());
  }
  alignment.resize(widths.size(), Align::left);
  std::string out;
  for (const auto& row : escaped) {
    std::string line;
    for (std::size_t c = 0; c < row.size(); ++c) {
      if (c > 0) line += "  ";
      line += alignment[c] == Align::right ? fmt::format("{:>{}}", row[c], widths[c])
                                           : fmt::format("{:<{}}", row[c], widths[c]);
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + "\n";
  }
  return out;
}

std::string to_yaml(const json::value& value) {
  std::string out;
  yaml::write_block(to_node(value), "", out);
  return out;
}

std::string to_cell(const json::value& value) {
  if (value.is_null()) return "-";
  if (value.is_string()) return escape_line(value.as_string());
  return json_text(value);
}

void print(std::string_view text) {
  const std::string escaped = escape_text(text);
  std::fwrite(escaped.data(), 1, escaped.size(), stdout);
  std::fflush(stdout);
}

void print_error(std::string_view text) { net::print_fatal_error("gantry", text); }

void print_list(const json::array& list, const std::vector<std::string_view>& columns, Format format) {
  if (format == Format::json) return print(json_text(list) + "\n");
  if (format == Format::yaml) return print(to_yaml(list));
  std::vector<std::vector<std::string>> rows(1);
  for (std::string_view column : columns) {
    std::string heading(column);
    for (char& c : heading) c = c == '_' ? ' ' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    rows.front().push_back(std::move(heading));
  }
  for (const json::value& item : list) {
    auto& row = rows.emplace_back();
    for (std::string_view column : columns) {
      const json::value* cell = item.is_object() ? item.as_object().if_contains(column) : nullptr;
      row.push_back(cell == nullptr ? "-" : to_cell(*cell));
    }
  }
  print(to_table(rows));
}

void print_object(const json::object& object, Format format) {
  if (format == Format::json) return print(json_text(object) + "\n");
  if (format == Format::yaml) return print(to_yaml(object));
  std::vector<std::vector<std::string>> rows;
  for (const auto& [name, value] : object) rows.push_back({std::string(name), to_cell(value)});
  print(to_table(rows));
}

}  // namespace gantry::cli

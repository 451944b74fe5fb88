#include "injection/yaml_writer.h"

#include <algorithm>

#include "base/trim.h"
#include "injection/tree.h"
#include "yaml/writer.h"

namespace gantry::injection {
namespace {

using yaml::Entry, yaml::Node;

bool has_children(const Node& node) { return !node.items.empty() || !node.entries.empty(); }

std::string spaces(std::size_t count) {
  std::string text;
  text.resize(count, ' ');
  return text;
}

// Copies the source line by line, and descends only into what has changed. Lines count from 1, and `end` is the first
// line after a node.
class Editor {
 public:
  explicit Editor(std::string_view text) : lines_(lines_of(text)) {}

  std::optional<std::string> edit(const Node& before, const Node& after) && {
    const int end = static_cast<int>(lines_.size()) + 1;
    if (!is_block_mapping(before, 1, end)) return std::nullopt;
    edit_mapping(before, after, end);
    copy_until(end);
    return std::move(out_);
  }

 private:
  std::string_view line(int number) const { return lines_.at(static_cast<std::size_t>(number - 1)); }
  std::size_t indent(int number) const { return line(number).find_first_not_of(' '); }
  std::string lead_of_key(int number) const {
    return std::string(line(number).substr(0, line(number).find_first_not_of(" -")));
  }
  char first_of_key(int number) const {
    const std::string_view rest = line(number).substr(lead_of_key(number).size());
    return rest.empty() ? '\n' : rest.front();
  }

  // False for aliases and merges, whose lines are those of their anchors.
  template <class Children>
  static bool has_own_lines(const Children& children, int begin, int end) {
    for (const auto& child : children) {
      if (child.line < begin || child.line >= end) return false;
      begin = child.line + 1;
    }
    return !children.empty();
  }

  bool is_block_mapping(const Node& node, int begin, int end) const {
    if (!has_own_lines(node.entries, begin, end) || node.line != node.entries.front().line) return false;
    return !std::string_view("{[&?<").contains(first_of_key(node.line));
  }

  bool is_block_list(const Node& node, int begin, int end) const {
    const auto has_dash = [&](const Node& item) { return trimmed(line(item.line)).starts_with("- "); };
    return has_own_lines(node.items, begin, end) && std::ranges::all_of(node.items, has_dash);
  }

  // Leaves out the blank lines and comments that lead to what follows. Deeper ones can be part of a block scalar.
  int content_end(int begin, int end, std::size_t column) const {
    for (; end > begin + 1; --end) {
      const std::string_view text = trimmed(line(end - 1));
      const bool is_comment = text.starts_with('#') && indent(end - 1) <= column;
      if (!text.empty() && !is_comment && !line(end - 1).starts_with("...")) break;
    }
    return end;
  }

  void copy_until(int end) {
    for (; next_ < end; ++next_) out_ += line(next_);
  }

  void edit_mapping(const Node& before, const Node& after, int end) {
    const std::size_t column = lead_of_key(before.line).size();
    const std::size_t count = before.entries.size();
    for (std::size_t i = 0; i < count; ++i) {
      const Entry& old = before.entries[i];
      const int old_end = content_end(old.line, i + 1 < count ? before.entries[i + 1].line : end, column);
      if (!same_content(old.value, after.entries.at(i).value)) edit_entry(old, after.entries[i], old_end);
      copy_until(old_end);
    }
    for (const Entry& added : std::span(after.entries).subspan(count)) write_entry(added, spaces(column), out_);
  }

  void edit_entry(const Entry& before, const Entry& after, int end) {
    if (is_block_mapping(before.value, before.line + 1, end)) return edit_mapping(before.value, after.value, end);
    if (is_block_list(before.value, before.line + 1, end) && has_children(after.value))
      return edit_list(before.value, after.value, before.line, end);
    copy_until(before.line);
    write_entry(after, lead_of_key(before.line), out_);
    next_ = end;
  }

  void edit_list(const Node& before, const Node& after, int key_line, int end) {
    const std::size_t column = indent(before.items.front().line);
    const std::string lead = spaces(column) + "- ";
    copy_until(key_line + 1);
    const auto write_new_items = [&](auto item) {
      for (; item != after.items.end() && item->line == 0; ++item) write_block(*item, lead, out_);
    };
    write_new_items(after.items.begin());
    for (std::size_t i = 0; i < before.items.size(); ++i) {
      const Node& old = before.items[i];
      const int old_end = content_end(old.line, i + 1 < before.items.size() ? before.items[i + 1].line : end, column);
      const auto kept = std::ranges::find(after.items, old.line, &Node::line);
      copy_until(old.line);
      if (kept == after.items.end()) {
        next_ = old_end;
        continue;
      }
      if (same_content(old, *kept)) {
        copy_until(old_end);
      } else if (is_block_mapping(old, old.line, old_end) && kept->entries.size() >= old.entries.size() &&
                 kept->entries.front().line != 0) {
        edit_mapping(old, *kept, old_end);
      } else {
        write_block(*kept, lead, out_);
        next_ = old_end;
      }
      write_new_items(std::next(kept));
    }
  }

  std::vector<std::string_view> lines_;
  int next_ = 1;  // The first line that has been neither copied nor skipped.
  std::string out_;
};

}  // namespace

std::vector<std::string_view> lines_of(std::string_view text) {
  std::vector<std::string_view> lines;
  while (!text.empty()) {
    lines.push_back(text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1));
    text.remove_prefix(lines.back().size());
  }
  return lines;
}

std::string write_yaml(const Node& document) {
  std::string out;
  write_block(document, "", out);
  return out;
}

std::optional<std::string> edit_yaml(std::string_view text, const Node& before, const Node& after) {
  return Editor(text).edit(before, after);
}

}  // namespace gantry::injection

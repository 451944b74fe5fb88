#include "cli/help_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

namespace gantry::cli {
namespace {

constexpr std::size_t kHelpWidth = 100;
constexpr std::size_t kHelpDescriptionColumn = 30;

struct HelpEntry {
  std::string term;
  std::string description;
};

struct HelpSection {
  std::string title;
  std::vector<HelpEntry> entries;
};

std::vector<const CLI::App*> subcommands_of(const CLI::App& command) {
  return command.get_subcommands([](const CLI::App* subcommand) { return !subcommand->get_group().empty(); });
}

std::string command_path(const CLI::App& command) {
  const CLI::App* parent = command.get_parent();
  return parent == nullptr ? command.get_name() : command_path(*parent) + " " + command.get_name();
}

std::string usage_line(const CLI::App& command) {
  std::string usage = command_path(command) + " [OPTIONS]";
  for (const CLI::Option* option : command.get_options()) {
    if (!option->get_positional()) continue;
    const std::string name = option->get_name(/*positional=*/true);
    usage += option->get_required() ? " " + name : " [" + name + "]";
  }
  if (!subcommands_of(command).empty()) usage += command.get_require_subcommand_min() > 0 ? " COMMAND" : " [COMMAND]";
  return usage;
}

// CLI11 orders these sets by address, so the names are sorted to keep the output stable.
std::string related_options(std::string_view relation, const std::set<CLI::Option*>& options) {
  std::set<std::string> names;
  for (const CLI::Option* option : options) names.insert(option->get_name());
  return names.empty() ? "" : fmt::format(" ({} {})", relation, fmt::join(names, ", "));
}

HelpEntry option_entry(const CLI::Option& option) {
  std::string term = option.get_name(/*positional=*/false, /*all_options=*/true);
  if (option.get_expected_max() > 0) {
    const std::string type = option.get_type_name();
    const std::size_t range = type.find("INT in [");  // CLI11 names the type twice: "UINT:INT in [1 - 8]"
    term += " " + type.substr(range == std::string::npos ? 0 : range);
    if (!option.get_default_str().empty()) term += "=" + option.get_default_str();
    if (option.get_expected_max() > 1) term += " ...";
  }
  if (option.get_required()) term += " REQUIRED";

  std::string description = option.get_description();
  if (option.get_positional() && option.nonpositional()) description += " (or give it as an argument)";
  if (!option.get_envname().empty()) description += " (env " + option.get_envname() + ")";
  description += related_options("needs", option.get_needs()) + related_options("excludes", option.get_excludes());
  return {.term = std::move(term), .description = std::move(description)};
}

// Subcommands, then options, grouped in the order of declaration. An empty group hides its members.
std::vector<HelpSection> help_sections(const CLI::App& command) {
  std::vector<HelpSection> sections;
  const auto add = [&sections](const std::string& title, HelpEntry entry) {
    auto section = std::ranges::find(sections, title, &HelpSection::title);
    if (section == sections.end()) section = sections.insert(section, {.title = title, .entries = {}});
    section->entries.push_back(std::move(entry));
  };
  for (const CLI::App* subcommand : subcommands_of(command)) {
    add(subcommand->get_group(), {.term = subcommand->get_name(), .description = subcommand->get_description()});
  }
  for (const CLI::Option* option : command.get_options()) {
    // CLI11 creates a subcommand's --help in its default group, whose name depends on its version.
    const std::string group = option == command.get_help_ptr() ? "Options" : option->get_group();
    if (!group.empty()) add(group, option_entry(*option));
  }
  return sections;
}

std::string wrapped_entry(const HelpEntry& entry) {
  std::string text;
  std::string line = "  " + entry.term;
  if (line.size() + 2 > kHelpDescriptionColumn) text += std::exchange(line, "") + "\n";
  std::istringstream words(entry.description);
  for (std::string word; words >> word;) {
    if (line.size() + 1 + word.size() > kHelpWidth) text += std::exchange(line, "") + "\n";
    line.resize(std::max(line.size() + 1, kHelpDescriptionColumn), ' ');
    line += word;
  }
  return text + line + "\n";
}

// Keeps hyphens and quotes as ASCII, so that examples can be pasted, and stops a leading dot from starting a request.
std::string roff_escaped(std::string_view text) {
  std::string escaped = "\\&";
  for (const char character : text) {
    switch (character) {
      case '\\': escaped += "\\e"; break;
      case '-': escaped += "\\-"; break;
      case '\'': escaped += "\\(aq"; break;
      case '`': escaped += "\\(ga"; break;
      case '\n': escaped += "\n\\&"; break;
      default: escaped += character;
    }
  }
  return escaped;
}

std::string roff_description(const CLI::App& command) {
  std::string text = roff_escaped(command.get_description()) + "\n";
  for (const HelpSection& section : help_sections(command)) {
    text += fmt::format(".PP\n{}:\n", roff_escaped(section.title));
    for (const HelpEntry& entry : section.entries) {
      text += fmt::format(".TP\n\\fB{}\\fR\n{}\n", roff_escaped(entry.term), roff_escaped(entry.description));
    }
  }
  return text + fmt::format(".PP\n.nf\n{}\n.fi\n", roff_escaped(command.get_footer()));
}

std::string roff_subcommands(const CLI::App& command) {
  std::string text;
  for (const CLI::App* subcommand : subcommands_of(command)) {
    text += fmt::format(".SS {}\n{}{}", roff_escaped(usage_line(*subcommand)), roff_description(*subcommand),
                        roff_subcommands(*subcommand));
  }
  return text;
}

}  // namespace

std::string help_text(const CLI::App& command) {
  std::string text = fmt::format("{}\n\nUsage: {}\n", command.get_description(), usage_line(command));
  for (const HelpSection& section : help_sections(command)) {
    text += "\n" + section.title + ":\n";
    for (const HelpEntry& entry : section.entries) text += wrapped_entry(entry);
  }
  return text + "\n" + command.get_footer() + "\n";
}

std::string short_usage(const CLI::App& command) {
  return fmt::format("Usage: {}\n\n{}\n\nRun with --help for the options.\n", usage_line(command),
                     command.get_footer());
}

std::string man_page(const CLI::App& root, std::string_view version) {
  return fmt::format(R"(.TH GANTRY 1 "" "gantry {}" "User Commands"
.nh
.ad l
.SH NAME
gantry \- autoscale consumers and operate message brokers
.SH SYNOPSIS
{}
.SH DESCRIPTION
{}.SH COMMANDS
{}.SH EXIT STATUS
0 on success, 1 on failure, 2 for invalid usage or input, 130 after a forced stop.
)",
                     version, roff_escaped(usage_line(root)), roff_description(root), roff_subcommands(root));
}

}  // namespace gantry::cli

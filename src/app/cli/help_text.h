// Renders the declared commands as --help text and as a man page. CLI11's own layout varies between its versions.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <string_view>

namespace gantry::cli {

// The --help of one command. Descriptions wrap at 100 columns; examples are never wrapped.
std::string help_text(const CLI::App& command);

// Its usage line and its examples.
std::string short_usage(const CLI::App& command);

// gantry(1) in roff, covering `root` and every command below it.
std::string man_page(const CLI::App& root, std::string_view version);

}  // namespace gantry::cli

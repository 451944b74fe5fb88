// Turns a table of settings into a command's options.
#pragma once

#include <CLI/App.hpp>
#include <functional>
#include <string>

#include "settings/setting.h"

namespace gantry::cli {

// A flag that also takes a value, such as `=false`. A value that is no boolean is a usage error.
CLI::Option* add_switch(CLI::App& command, const std::string& names, std::function<void(bool)> store,
                        const std::string& help);

// The options keep copies of the rows' functions. An invalid value is a usage error.
void add_settings(CLI::App& command, const settings::Table& table);

// Lets the flags that were given override a file that was read after parsing.
void apply_flags_again(CLI::App& command, const settings::Table& table);

}  // namespace gantry::cli

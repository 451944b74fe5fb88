// Reads the settings that have a file key.
#pragma once

#include <string_view>

#include "settings/setting.h"
#include "yaml/schema.h"

namespace gantry::settings {

// Applies the mapping `node`, which is the file's section at `path`, such as "xds", or "" for the whole file. Unknown
// keys and invalid values become problems of `reading`.
void read_section(const Table& table, std::string_view path, yaml::Reading& reading, const yaml::Node& node);

}  // namespace gantry::settings

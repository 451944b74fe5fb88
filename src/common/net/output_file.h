// Writes the files that commands produce, such as reports and manifests.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/error.h"

namespace gantry::net {

// Fails as write_output_file() would, as far as that is known without writing. Call it before work that takes long.
Result<void> check_output_file(const std::string& path, std::span<const std::string> inputs);

// Afterwards the file has the whole text, or is unchanged if this fails. It keeps its links, owner and permissions.
// A device, a pipe, or the file that standard output or standard error is redirected to simply receives the text.
// `inputs` names the files that the command reads, with "-" for standard input. Names of no file are ignored.
// Errors: invalid_argument if `path` is one of the inputs under any name, and unavailable if it cannot be written.
Result<void> write_output_file(const std::string& path, std::string_view text, std::span<const std::string> inputs);

}  // namespace gantry::net

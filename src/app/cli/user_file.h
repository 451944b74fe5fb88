// Reads ACL keys from files, so that they need not be on a command line, where every user of the machine can see them.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "settings/setting.h"
#include "wire/signature.h"

namespace gantry::cli {

settings::Setting user_file_setting(std::vector<std::string>& paths);

// The keys of --user, then those of --user-file. Each path is a file of ACCESS_KEY:SECRET_KEY lines, or a directory
// with the files accessKey and secretKey, such as a mounted Kubernetes Secret.
// Errors: invalid_argument, also for a path without a key, which would leave the server open. No error quotes a key.
Result<std::vector<wire::Credentials>> read_users(const std::vector<std::string>& arguments,
                                                  const std::vector<std::string>& paths);

// Returns a function for a server to call every second. When the files of --user-file have changed and are valid, it returns
// `fixed` and then their keys.
using ChangedUsers = std::function<std::optional<std::vector<wire::Credentials>>()>;
ChangedUsers watch_user_files(std::vector<wire::Credentials> fixed, const std::vector<std::string>& paths);

}  // namespace gantry::cli

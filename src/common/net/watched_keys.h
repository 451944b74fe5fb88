// Reads key files again when they change, as WatchedTls does for certificates.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "net/file_stamps.h"

namespace gantry::net {

class WatchedKeys {
 public:
  static constexpr std::chrono::seconds kInterval{1};  // How often to call reload(). More frequent calls are cheap.

  // `flag` names the files in the log. A path can also be a directory with the files accessKey and secretKey.
  WatchedKeys(std::string flag, const std::vector<std::string>& paths);

  // Calls `load` the first time and whenever the files have changed, and returns whether it has succeeded. If it fails, it
  // must leave the keys as they are. Its error is logged, so it must not quote a secret.
  bool reload(const std::function<Result<void>()>& load);

 private:
  std::string flag_;
  std::vector<std::string> files_;
  std::optional<FileStamps> loaded_;
  std::chrono::steady_clock::time_point next_check_;
};

}  // namespace gantry::net

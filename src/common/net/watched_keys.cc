#include "net/watched_keys.h"

#include <spdlog/spdlog.h>

#include <filesystem>
#include <utility>

namespace gantry::net {

WatchedKeys::WatchedKeys(std::string flag, const std::vector<std::string>& paths) : flag_(std::move(flag)) {
  for (const std::string& path : paths) {
    std::error_code missing;
    if (std::filesystem::is_other(path, missing)) {  // A pipe can be read only once.
      files_.clear();
      return;
    }
    if (std::filesystem::is_directory(path, missing)) {
      files_.insert(files_.end(), {path + "/accessKey", path + "/secretKey"});
    } else if (!path.empty()) {
      files_.push_back(path);
    }
  }
}

bool WatchedKeys::reload(const std::function<Result<void>()>& load) {
  const auto now = std::chrono::steady_clock::now();
  if (files_.empty() || now < next_check_) return false;
  next_check_ = now + std::chrono::milliseconds(kInterval) / 2;
  const auto before =
      std::exchange(loaded_, FileStamps::of_files(files_));  // A change during `load` is seen next time.
  if (before == loaded_) return false;
  const Result<void> result = load();
  if (!result) {
    spdlog::warn("the keys of {} stay as they were: {}", flag_, result.error().message);
  } else if (before) {
    spdlog::info("reloaded the keys of {}", flag_);
  }
  return result.has_value();
}

}  // namespace gantry::net

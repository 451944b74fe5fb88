#include "net/buffer_memory.h"

#include <sys/resource.h>

#include <algorithm>
#include <fstream>

#include "base/error.h"

namespace gantry::net {

std::optional<std::size_t> cgroup_memory_limit(const std::string& root) {
  std::optional<std::size_t> lowest;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const bool is_v1 = line.contains(":memory:/");
    if (!is_v1 && !line.starts_with("0::/")) continue;
    // A container can see the host's path, while its own cgroup is mounted at the top.
    for (std::string path = line.substr(line.find('/'));; path.erase(path.rfind('/'))) {
      std::ifstream file(is_v1 ? fmt::format("{}/sys/fs/cgroup/memory{}/memory.limit_in_bytes", root, path)
                               : fmt::format("{}/sys/fs/cgroup{}/memory.max", root, path));
      if (std::size_t bytes = 0; file >> bytes) lowest = std::min(bytes, lowest.value_or(bytes));
      if (path.empty()) break;
    }
  }
  return lowest;
}

std::size_t default_buffer_limit() {
  static const std::size_t limit = [] {
    std::size_t memory = cgroup_memory_limit("").value_or(SIZE_MAX);
    if (rlimit data{}; getrlimit(RLIMIT_DATA, &data) == 0) memory = std::min<std::size_t>(memory, data.rlim_cur);
    return std::clamp(memory / 2, std::size_t{32} << 20, std::size_t{1} << 30);
  }();
  return limit;
}

BufferStats& buffer_stats() {
  static BufferStats stats;
  return stats;
}

}  // namespace gantry::net

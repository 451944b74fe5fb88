// How much memory the connections of this process may use for buffered messages, and how much they do use.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace gantry::net {

// The lowest memory limit of this process's cgroup (v1 or v2) and its ancestors. Tests prefix the paths with `root`.
std::optional<std::size_t> cgroup_memory_limit(const std::string& root);

// Half of the cgroup's limit or of RLIMIT_DATA, between 32 MiB and 1 GiB. It is read once.
std::size_t default_buffer_limit();

// The values behind the gantry_buffer_* metrics. Any thread may use them.
struct BufferStats {
  std::atomic<std::int64_t> bytes = 0, limit_bytes = static_cast<std::int64_t>(default_buffer_limit());
  std::atomic<std::int64_t> pauses = 0, closed_connections = 0;
};
BufferStats& buffer_stats();

}  // namespace gantry::net

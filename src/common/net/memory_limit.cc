#include "net/memory_limit.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>

#include "base/parse_number.h"
#include "net/buffer_memory.h"

namespace gantry::net {
namespace {

struct MemoryLimit {
  std::size_t bytes;
  const char* set_by;
};

std::size_t bytes_of_pages(std::size_t pages) { return pages * static_cast<std::size_t>(sysconf(_SC_PAGESIZE)); }

MemoryLimit find_memory_limit() {
  constexpr const char* kVariable = "GANTRY_MEMORY_LIMIT_MIB";
  if (const char* text = std::getenv(kVariable)) {
    if (const auto mib = parse_number<std::uint32_t>(text); mib && *mib > 0)
      return {std::size_t{*mib} << 20, kVariable};
    spdlog::warn("{} is ignored: expected a positive number without a unit, such as 512", kVariable);
  }
  const std::size_t machine = bytes_of_pages(static_cast<std::size_t>(sysconf(_SC_PHYS_PAGES)));
  return {std::min(machine, cgroup_memory_limit("").value_or(machine)), "resources.limits.memory"};
}

const MemoryLimit& process_memory_limit() {
  static const MemoryLimit limit = find_memory_limit();
  return limit;
}

}  // namespace

std::size_t memory_limit_bytes() { return process_memory_limit().bytes; }

bool is_memory_nearly_full([[maybe_unused]] std::size_t more_bytes) {
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
  return false;  // Most of the memory is the sanitizer's.
#else
  std::size_t mapped_pages = 0, resident_pages = 0, file_pages = 0;
  std::ifstream("/proc/self/statm") >> mapped_pages >> resident_pages >> file_pages;
  return bytes_of_pages(resident_pages - file_pages) + more_bytes > memory_limit_bytes() / 10 * 9;
#endif
}

std::string memory_limit_advice() {
  return fmt::format("raise the scaler's {}, which is {} MiB", process_memory_limit().set_by,
                     memory_limit_bytes() >> 20);
}

}  // namespace gantry::net

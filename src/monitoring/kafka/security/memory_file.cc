#include "kafka/security/memory_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace gantry::kafka {
namespace {

std::unexpected<Error> memory_file_failure() {
  return fail(Errc::unavailable, "cannot create a file in memory, which needs /proc: {}",
              std::generic_category().message(errno));
}

}  // namespace

Result<MemoryFile> MemoryFile::create(std::string_view content) {
  MemoryFile file(memfd_create("gantry", MFD_CLOEXEC));
  if (file.descriptor_ < 0 || write(file.descriptor_, content.data(), content.size()) != std::ssize(content) ||
      access(file.path().c_str(), R_OK) != 0)
    return memory_file_failure();
  return file;
}

MemoryFile::~MemoryFile() {
  if (descriptor_ >= 0) close(descriptor_);
}

std::string MemoryFile::path() const { return fmt::format("/proc/self/fd/{}", descriptor_); }

Result<void> MemoryFile::replace(std::string_view content) const {
  const auto next = create(content);
  if (!next) return std::unexpected(next.error());
  if (dup3(next->descriptor_, descriptor_, O_CLOEXEC) < 0) return memory_file_failure();
  return {};
}

}  // namespace gantry::kafka

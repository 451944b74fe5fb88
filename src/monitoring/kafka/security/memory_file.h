// Gives a path to bytes that a library reads only from a file. Secrets stay off the disk, which may be read-only.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "base/error.h"

namespace gantry::kafka {

class MemoryFile {
 public:
  // Errors: unavailable.
  static Result<MemoryFile> create(std::string_view content);

  MemoryFile(MemoryFile&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  MemoryFile& operator=(MemoryFile&&) = delete;
  ~MemoryFile();

  // Valid in this process while the object lives.
  std::string path() const;

  // Keeps the path. A reader sees either the old content or the new.
  Result<void> replace(std::string_view content) const;

 private:
  explicit MemoryFile(int descriptor) : descriptor_(descriptor) {}

  int descriptor_;
};

}  // namespace gantry::kafka

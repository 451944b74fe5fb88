// The directory of `gantry init --all --output-dir`. Each file ends with its checksum, which shows whether it was edited.
#pragma once

#include <filesystem>

#include "init/discovery/inventory.h"
#include "init/workload.h"

namespace gantry::init {

// A file that was edited, or that `init` has not written, gives the error already_exists and stays as it is.
class OutputDirectory {
 public:
  // Creates it if it is missing.
  static Result<OutputDirectory> open(const std::filesystem::path& path);

  // Empty if the workload has no file.
  Result<std::optional<EarlierFile>> read(const ObjectId& workload) const;
  Result<void> write(const ObjectId& workload, const std::string& manifest) const;

  // Lists the file of every workload, also those of earlier runs.
  Result<void> write_kustomization() const;

 private:
  explicit OutputDirectory(std::filesystem::path path) : path_(std::move(path)) {}

  std::filesystem::path path_;
};

}  // namespace gantry::init

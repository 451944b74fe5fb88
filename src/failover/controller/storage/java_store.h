// Detects data left by the Java controller. Gantry cannot read it: the replica sets must be imported over the network.
#pragma once

#include <optional>
#include <string>

#include "controller/config/config.h"

namespace gantry::controller {

struct JavaStore {
  std::string kind;  // "DLedger" or "JRaft"
  std::string path;
};

// Looks in controllerStorePath and in the data directory. Changes nothing.
std::optional<JavaStore> find_java_store(const Config& config);

// Tells an operator how to import from Java controllers that ran at this group's addresses.
std::string import_advice(const Config& config);

}  // namespace gantry::controller

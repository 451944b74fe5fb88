// Checks that the successor of a stopped master has its confirm offset between two messages, and will keep it there.
// Only then may it become the master with others in its sync-state set (kept_replicas.h).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "controller/metadata/broker_call.h"

namespace gantry::controller {

struct StoppedSet {
  std::string master_address;
  std::string successor_address;  // It has the whole log.
  std::vector<std::string> other_slave_addresses{};
  std::int64_t log_end = 0;
};

// A broker that does not respond quickly makes the result false, because sends are rejected meanwhile.
void check_message_boundary(const BrokerCall& call, StoppedSet set, std::function<void(bool at_boundary)> done);

}  // namespace gantry::controller

// Takes only the changes of master from a name server's list of brokers.
#pragma once

#include <string>

#include "rocketmq/route.h"

namespace gantry::rocketmq {

// Replaces each known broker for which `listed` names another master, and returns whether there was one. A replica set
// that has no master at the moment stays as it is, so that its sends are not redirected during a short switch. Both
// arguments map names to wire::BrokerData.
template <class Known, class Listed>
bool adopt_new_masters(Known& known, const Listed& listed) {
  bool has_changed = false;
  for (const auto& [name, broker] : listed) {
    const auto found = known.find(name);
    const std::string* master = master_of(broker);
    if (found == known.end() || master == nullptr) continue;
    const std::string* former = master_of(found->second);
    if (former != nullptr && *former == *master) continue;
    found->second = broker;
    has_changed = true;
  }
  return has_changed;
}

}  // namespace gantry::rocketmq

// Warns if a master has settings or a version with which a failover can lose acknowledged messages.
#pragma once

#include <string>

#include "controller/elections/replica.h"
#include "remoting/client.h"

namespace gantry::controller {

// The leader reads the settings of one master at a time, in turn, with GET_BROKER_CONFIG. Both arguments must outlive
// it, and the client must be stopped first.
class DurabilityCheck {
 public:
  DurabilityCheck(remoting::Client& client, const Replica& replica) : client_(client), replica_(replica) {}

  void tick();

 private:
  remoting::Client& client_;
  const Replica& replica_;
  std::string last_set_;
  MonotonicMs due_ = 0;
};

}  // namespace gantry::controller

// Limits how many clients of this process connect to one listener at the same time. After an outage, the handshakes of
// all users at once would make each other time out, again and again.
#pragma once

#include <string>

#include "kafka/client/client_context.h"

namespace gantry::kafka {

class ConnectTurn {
 public:
  static constexpr int kAtOnce = 6;

  // Blocks until it is this client's turn, for the connect timeout at most. The turn ends with this object.
  explicit ConnectTurn(const ClientContext& context);
  ConnectTurn(const ConnectTurn&) = delete;
  ConnectTurn& operator=(const ConnectTurn&) = delete;
  ~ConnectTurn();

  bool has_come() const { return has_come_; }

 private:
  std::string listener_;
  bool has_come_ = false;
};

}  // namespace gantry::kafka

// Lets a proxy tell a client's connection that it has passed a request's body on. The body then counts against the memory
// budget only until the next connection has written it, and not for as long as a slow server takes to respond.
#pragma once

#include <cstddef>

namespace gantry::remoting {

class ForwardingPeer {
 public:
  virtual ~ForwardingPeer() = default;

  virtual void on_forwarded(std::size_t bytes) = 0;
  // Call it with the same number, just before the request gets its response.
  virtual void on_forwarding_ended(std::size_t bytes) = 0;
};

}  // namespace gantry::remoting

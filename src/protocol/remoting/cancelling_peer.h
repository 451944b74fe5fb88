// A peer that can cancel a long poll. Remoting has no request for that, so only a peer inside the process can.
#pragma once

#include <cstdint>

namespace gantry::remoting {

class CancellingPeer {
 public:
  virtual ~CancellingPeer() = default;
  // Whether nobody waits any more for the response to the request with this opaque. It must still get one.
  virtual bool has_cancelled(std::int32_t opaque) const = 0;
};

}  // namespace gantry::remoting

// The identity that a service mesh has proven for a client, and has passed on in the PROXY protocol header.
#pragma once

#include <string_view>

#include "remoting/server.h"

namespace gantry::remoting {

class WorkloadPeer {
 public:
  virtual ~WorkloadPeer() = default;
  virtual std::string_view workload() const = 0;  // A SPIFFE ID, or empty.
};

inline std::string_view workload_of(const Peer& peer) {
  const auto* identified = dynamic_cast<const WorkloadPeer*>(&peer);
  return identified == nullptr ? std::string_view() : identified->workload();
}

}  // namespace gantry::remoting

// Redirects outgoing TCP connections to a sidecar. It speaks netlink itself, because the image has no nft program.
#pragma once

#include <cstdint>
#include <span>

#include "base/error.h"

namespace gantry::capture {

struct Redirect {
  std::uint16_t from_port = 0;  // At any destination address.
  std::uint16_t to_port = 0;    // On the loopback address.
};

// Whose connections are not redirected. A service mesh opens the sidecar's connections again, so redirecting its own
// would make a loop.
struct Exemptions {
  std::uint32_t sidecar_user = 0;
  std::uint32_t mesh_user = 1337;   // Of Istio's sidecar.
  std::uint32_t mesh_mark = 0x539;  // On the sockets that Istio's ztunnel opens inside the pod.
};

// Replaces the table `inet gantry_sidecar` of this network namespace in one transaction, with a rule per redirect:
//
//   meta skuid != SIDECAR_USER meta skuid != MESH_USER meta mark != MESH_MARK tcp dport FROM redirect to :TO
//
// Errors: permission_denied without NET_ADMIN; unavailable if the kernel lacks nftables or its NAT.
Result<void> install_redirects(std::span<const Redirect> redirects, const Exemptions& exempt);

}  // namespace gantry::capture

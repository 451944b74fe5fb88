#include "controller/config/exposure.h"

#include "controller/config/listen_address.h"
#include "http/guard.h"

namespace gantry::controller {

std::optional<Exposure> exposure_of(const Config& config) {
  if (!config.tls.ca_file.empty() || http::is_loopback_host(net::to_string(choose_listen_address(config).endpoint)))
    return std::nullopt;
  return Exposure{"controllers do not authenticate each other: anyone who reaches the port can act as a peer",
                  "set --tls-cert, --tls-key and --tls-ca, or restrict network access to the port"};
}

}  // namespace gantry::controller

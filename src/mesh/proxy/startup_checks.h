// Settings that are each as they should be, and do not go together with the rest of the world.
#pragma once

#include <string>

#include "base/error.h"
#include "proxy/config/config.h"
#include "proxy/discovery/clusters.h"

namespace gantry::proxy {

// Name servers are not where we listen: clients' NAMESRV_ADDR, in the environment of the proxy, would have it ask itself.
Result<void> check_name_servers(const std::string& addresses, const net::Endpoint& listen);

// What the log should say once the brokers are known.
void warn_of_settings(const Config& config, const Clusters& clusters);

// Whether other machines can reach a proxy that checks nobody, without the operator having chosen that.
bool needs_broker_gate(const Config& config);

}  // namespace gantry::proxy

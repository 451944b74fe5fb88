// Settings that are each as they should be, and do not go together with the rest of the world.
#pragma once

#include <functional>
#include <string>

#include "base/error.h"
#include "proxy/config/config.h"
#include "proxy/discovery/clusters.h"
#include "remoting/client.h"

namespace gantry::proxy {

// Name servers are not where we listen: clients' NAMESRV_ADDR, in the environment of the proxy, would have it ask itself.
Result<void> check_name_servers(const std::string& addresses, const net::Endpoint& listen);

// What the log should say once the brokers are known.
void warn_of_settings(const Config& config, const Clusters& clusters);

// Asks one broker of each cluster whether it stores users that it does not check. For a proxy without --acl.
void warn_of_unchecked_users(const Config& config, const Clusters& clusters, remoting::Client& client,
                             const std::function<void()>& on_found);

}  // namespace gantry::proxy

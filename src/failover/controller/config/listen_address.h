// Chooses the address that a controller listens on.
//
// The node's own peer entry says how others reach it, which need not be an address it can bind: a host name may resolve
// to loopback locally or not resolve yet, and the address of a Service or NAT gateway is on no local interface.
#pragma once

#include <functional>
#include <string>

#include "controller/config/config.h"

namespace gantry::controller {

struct ListenAddress {
  net::Endpoint endpoint;
  std::string note;  // Explains the choice. Empty for --listen-host and for the node's own peer entry.
};

// Whether this machine can bind the literal IP address.
bool is_local_address(const std::string& address);

// Whether a restart can give this node another address, because its own peer entry is a host name.
bool may_change_address(const Config& config);

// `config` must have passed check_config().
ListenAddress choose_listen_address(const Config& config,
                                    const std::function<bool(const std::string&)>& is_local = is_local_address);

}  // namespace gantry::controller

// The addresses to which this process must not connect on behalf of others. A caller who can name a server could
// otherwise reach a cloud's metadata service, which gives out the node's credentials. Thread-safe.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/subnet.h"

namespace gantry::net {

struct DestinationRule {
  std::vector<Subnet> refused{};
  std::set<std::string, std::less<>> allowed_hosts{};  // names or addresses, as they are written

  // `address` is what `host` has resolved to. Errors: permission_denied. Pure.
  Result<void> check(std::string_view host, const boost::asio::ip::address& address) const;
};

// Refuses the link-local addresses of IPv4 and IPv6, unless their host is in one of the "host:port" of `allowed`.
DestinationRule link_local_rule(const std::set<std::string>& allowed);

// At first, the rule of a process refuses nothing.
void set_destination_rule(DestinationRule rule);
Result<void> check_destination(std::string_view host, const boost::asio::ip::address& address);

}  // namespace gantry::net

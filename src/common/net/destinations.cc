#include "net/destinations.h"

#include <mutex>
#include <utility>

#include "net/endpoint.h"

namespace gantry::net {
namespace {

struct ProcessRule {
  std::mutex mutex;
  DestinationRule rule;
};

// It is never destroyed, because librdkafka's threads can outlive main().
ProcessRule& process_rule() {
  static auto* const rule = new ProcessRule();
  return *rule;
}

}  // namespace

Result<void> DestinationRule::check(std::string_view host, const boost::asio::ip::address& address) const {
  if (!is_in_subnets(address, refused) || allowed_hosts.contains(host)) return {};
  return fail(Errc::permission_denied, "{} is a link-local address, and allowedAddresses does not list {}",
              address.to_string(), host);
}

DestinationRule link_local_rule(const std::set<std::string>& allowed) {
  using boost::asio::ip::make_address;
  DestinationRule rule{{{make_address("169.254.0.0"), 16}, {make_address("fe80::"), 10}}};
  for (const std::string& address : allowed) {
    if (const auto endpoint = parse_endpoint(address)) rule.allowed_hosts.insert(endpoint->host);
  }
  return rule;
}

void set_destination_rule(DestinationRule rule) {
  const std::scoped_lock lock(process_rule().mutex);
  process_rule().rule = std::move(rule);
}

Result<void> check_destination(std::string_view host, const boost::asio::ip::address& address) {
  const std::scoped_lock lock(process_rule().mutex);
  return process_rule().rule.check(host, address);
}

}  // namespace gantry::net

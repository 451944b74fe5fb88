#include "controller/config/guard.h"

#include <algorithm>

namespace gantry::controller {

Guard::Guard(const Config& config) : operators_(config.operators), by_certificate_(!config.tls.ca_file.empty()) {}

Result<void> Guard::check(const wire::Command& request, const remoting::Peer& from) const {
  if (by_certificate_ && from.certified()) return {};
  const std::string_view key = request.fields.get(wire::kAccessKeyField);
  if (key.empty() || operators_.empty()) {
    return fail(Errc::unauthenticated, "only operators may do this: {}",
                operators_.empty() ? "connect with a TLS certificate of the controllers' authority"
                : by_certificate_  ? "sign the request with an operator's key (ACL), or connect with a TLS certificate"
                                   : "sign the request with an operator's key (ACL)");
  }
  const auto found = std::ranges::find(operators_, key, &wire::Credentials::access_key);
  if (found == operators_.end())
    return fail(Errc::unauthenticated, "no operator with access key {}", key.substr(0, 64));
  return wire::verify(request, *found);
}

Result<void> check_same_host(const boost::asio::ip::address& source, const boost::asio::ip::address& destination) {
  namespace ip = boost::asio::ip;
  const auto unmapped = [](const ip::address& one) -> ip::address {
    return one.is_v6() && one.to_v6().is_v4_mapped() ? ip::make_address_v4(ip::v4_mapped, one.to_v6()) : one;
  };
  const ip::address from = unmapped(source), to = unmapped(destination);
  if (from == to || (from == ip::address(ip::address_v4::loopback()) && to.is_loopback())) return {};
  return fail(Errc::unauthenticated,
              "without operators' keys, only a caller on this controller's host may do this, and {} is not: run the "
              "command there, or start the controllers with --user-file",
              from.to_string());
}

}  // namespace gantry::controller

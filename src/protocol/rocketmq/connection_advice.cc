#include "rocketmq/connection_advice.h"

#include "net/refusal.h"
#include "rocketmq/client_endpoint.h"
#include "wire/frame_errors.h"

namespace gantry::rocketmq {
namespace {

enum class Observed { refused, unreachable, failed_handshake, denied, unsupported, other_protocol, no_response };

Observed observed_in(const Error& error) {
  if (error.code == Errc::unimplemented) return Observed::unsupported;
  if (net::is_failed_handshake(error)) return Observed::failed_handshake;
  if (error.code == Errc::permission_denied || error.code == Errc::unauthenticated) return Observed::denied;
  if (error.code == Errc::corrupt || wire::is_unreadable_frame(error)) return Observed::other_protocol;
  if (net::is_refusal(error)) return Observed::refused;
  return net::is_unreachable(error) ? Observed::unreachable : Observed::no_response;
}

bool is_on_this_machine(std::string_view address) {
  address = without_scheme(address);
  return address.starts_with("127.") || address.starts_with("localhost:") || address.starts_with("[::1]:");
}

}  // namespace

std::string connection_advice(const ExpectedServer& expected, std::string_view address, const Error& error) {
  switch (observed_in(error)) {
    case Observed::refused:
      if (is_on_this_machine(address))
        return fmt::format("nothing listens there; check the port ({}), or start one with: {}", expected.where,
                           expected.start_command);
      return fmt::format("nothing listens there; {}", expected.where);
    case Observed::unreachable: return "is the address right, and is the port open from here?";
    case Observed::failed_handshake: return "does it speak TLS on this port, with a certificate that is trusted here?";
    case Observed::denied: return "it is running, but does not accept this user";
    case Observed::unsupported:
      return fmt::format("this is {}, not {}; {}", expected.others, expected.name, expected.where);
    case Observed::other_protocol: return fmt::format("this port speaks another protocol; {}", expected.where);
    case Observed::no_response: break;
  }
  return fmt::format("the port may speak TLS or another protocol, or the server or a firewall is not responding; {}",
                     expected.where);
}

}  // namespace gantry::rocketmq

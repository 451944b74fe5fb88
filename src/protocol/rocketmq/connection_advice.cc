#include "rocketmq/connection_advice.h"

#include "net/refusal.h"
#include "rocketmq/client_endpoint.h"
#include "wire/frame_errors.h"

namespace gantry::rocketmq {
namespace {

enum class Observed { refused, unreachable, untrusted, no_tls, denied, unsupported, other_protocol, no_response };

// The transports give one code to all failures of a connection, so the system's own words tell those apart.
Observed observed_in(const Error& error) {
  const std::string& text = error.message;
  if (error.code == Errc::unimplemented) return Observed::unsupported;
  if (text.contains("TLS")) return text.contains("certificate") ? Observed::untrusted : Observed::no_tls;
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
    case Observed::untrusted: return "was its certificate signed by an authority that is trusted here?";
    case Observed::no_tls: return "does it speak TLS on this port?";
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

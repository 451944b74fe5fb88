// Tells the failures to connect apart, although they share their codes. Their phrases are constants, because errors keep
// only their code and text on the way up. A refusal proves that the host is up, and that nothing accepts connections on
// the port.
#pragma once

#include <string_view>

#include "base/error.h"

namespace gantry::net {

// Connector gives this reason whatever the system's own text is.
inline constexpr std::string_view kConnectionRefused = "Connection refused";

// These begin the messages of the two failures before a connection exists.
inline constexpr std::string_view kCannotResolve = "cannot resolve", kCannotConnect = "cannot connect to";

// These begin the messages of a failed TLS handshake: that of CertificateCheck, and that of the HTTP client.
inline constexpr std::string_view kHandshakeFailed = "the TLS handshake failed",
                                  kCannotUseTls = "cannot make a TLS connection to";

inline bool is_failed_handshake(const Error& error) {
  return error.message.contains(kHandshakeFailed) || error.message.contains(kCannotUseTls);
}

inline bool is_unreachable(const Error& error) {
  return error.message.contains(kCannotResolve) || error.message.contains(kCannotConnect);
}

inline bool is_refusal(const Error& error) {
  return error.code == Errc::unavailable && error.message.contains(kConnectionRefused);
}

}  // namespace gantry::net

// Parses HAProxy's PROXY protocol, versions 1 and 2: the header in which a load balancer names the real client.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace gantry::net {

// A longer header is an error. Version 2 may carry extensions (TLVs). All but the identity are skipped.
inline constexpr std::size_t kProxyHeaderBytesMax = 8 * 1024;

struct ProxiedAddresses {
  boost::asio::ip::tcp::endpoint source;       // the client
  boost::asio::ip::tcp::endpoint destination;  // what the client connected to
};

struct ProxyHeader {
  // Above 0: the header is incomplete, and at least this many further bytes belong to it. A caller that reads exactly
  // that many never consumes the stream behind the header, which may be a TLS handshake.
  std::size_t missing_bytes = 0;
  // Empty for the load balancer's own health checks, and for clients that did not come over TCP.
  std::optional<ProxiedAddresses> addresses{};
  std::string workload{};  // The client's SPIFFE ID, from Istio's extension 0xD0. Empty if there is none.
};

// Whether `bytes` is not empty and agrees with the signature of either version as far as it goes.
bool starts_proxy_header(std::string_view bytes);

// `bytes` is the start of a connection. Errors: invalid_argument; the message quotes none of the bytes.
Result<ProxyHeader> parse_proxy_header(std::string_view bytes);

}  // namespace gantry::net

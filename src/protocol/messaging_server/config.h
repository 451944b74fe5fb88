// The settings of the gRPC front end, which the broker and the proxy share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "net/endpoint.h"
#include "net/tls.h"

namespace gantry::messaging_server {

inline constexpr std::uint16_t kDefaultPort = 8081;

inline Result<std::int64_t> parse_time_limit_ms(std::int64_t ms) {
  if (ms < 3'000 || ms > std::int64_t{168} * 3'600'000) return fail(Errc::invalid_argument, "expected 3s to 168h");
  return ms;
}

struct Config {
  std::optional<net::Endpoint> listen;  // Empty: gRPC is not served.
  bool is_default_listen = false;       // Nobody asked for this port, so failing to open it is only a warning.
  std::optional<net::TlsFiles> tls;     // Empty: a certificate is generated for the first TLS client.
  bool tls_required = false;
  // Secret keys by access key. If there are any, every call must be signed by one of them.
  std::map<std::string, std::string, std::less<>> users;
  std::string metadata_user;  // Reads the settings of topics and groups. Empty: each caller does.
  bool maps_namespaces = false;
  bool ignores_namespaces = false;            // With neither, a proxy rejects clients that have one.
  std::vector<std::string> unordered_groups;  // They read FIFO messages concurrently on purpose.
  bool is_strict = false;                     // Rejects what Apache's proxy rejects: see messaging/strict_limits.h.
  bool is_proxy = true;                       // Other replicas may serve the same clients.
  // A push consumer's messages are invisible for `lease_ms` at a time, and renewed for up to `hold_ms_max`.
  std::int64_t lease_ms = 60'000;
  std::int64_t hold_ms_max = std::int64_t{3} * 3'600'000;
  std::int64_t client_timeout_ms = 50'000;  // A client without a call for this long is gone. Rust's call every 30 s.
  // Each of these two replaces renewal by a fixed invisible time.
  bool keeps_messages = false;    // Does not release the messages of a push consumer that is gone.
  std::int64_t invisible_ms = 0;  // Zero: the group's consumeTimeoutMinute.
  std::size_t body_bytes_max = std::size_t{4} << 20;

  bool renews() const { return !keeps_messages && invisible_ms == 0; }
  // Whether lite topics work without a type on the topic and a parent topic on the group, as in Gantry's broker.
  bool infers_lite() const { return !is_proxy && !is_strict; }
};

}  // namespace gantry::messaging_server

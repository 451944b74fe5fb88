// The parts of the proxy's configuration that one component each reads.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "authorization/identities.h"
#include "net/subnet.h"
#include "wire/signature.h"

namespace gantry::proxy {

struct AccessLogConfig {
  std::string file;          // "-" is standard output. A file is rotated at 100 MiB, and four old ones are kept.
  std::uint32_t one_in = 1;  // 1 logs every request.
};

// A caller needs a listed address or the token. With neither configured, 127.0.0.1 and ::1 may drain.
struct AdminAccess {
  std::vector<net::Subnet> drain_from;
  std::string token_file;  // read for each request, so that the token can be rotated
};

// How the users and policies that the brokers store are applied.
struct AclConfig {
  bool is_required = false;  // --acl. Otherwise clients are checked only with --grpc-credentials.
  bool is_disabled = false;  // --acl=false: remoting clients may use every broker unchecked.
  std::optional<wire::Credentials> credentials;
  std::string credentials_file;
  std::optional<authorization::Identities> identities;  // If set, they take the place of clients' keys.
  std::chrono::milliseconds refresh{10'000};
  std::chrono::milliseconds max_age{300'000};  // Of the last reading. After that, requests are denied.
};

// Limits on the requests in flight to one broker.
struct EndpointLimits {
  std::size_t requests_max = 65'536;                       // Of all clients, without long polls.
  std::size_t bytes_max = std::size_t{256} * 1024 * 1024;  // Of these requests.
  std::size_t client_requests_max = 16'384;                // Of one client.
  std::size_t client_requests_min = 64;                    // Each client may have these, whatever the others have.
};

}  // namespace gantry::proxy

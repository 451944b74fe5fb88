// `gantry xds`: the xDS control plane. Everything runs on the calling thread.
//
//   name servers -> ClusterPoller -> Publisher -> ResourceCache -> AdsSession -> proxies
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "net/endpoint.h"
#include "net/tls.h"
#include "route_config/mesh.h"

namespace gantry::xds_server {

struct Config {
  std::string routes_file;                          // reloaded when it changes; may be empty
  std::vector<route_config::NameServers> clusters;  // used unless the file names its own
  net::Endpoint listen;
  std::optional<net::Endpoint> admin;
  std::optional<net::TlsFiles> tls;  // with a CA, clients must present a certificate
  std::optional<net::TlsFiles> upstream_tls;
  std::chrono::microseconds poll_interval = std::chrono::seconds(1);
  std::size_t poll_topics = 5'000;
  std::size_t connections_max = 10'000;
  bool allows_equal_broker_names = false;
};

// Serves until SIGINT or SIGTERM, and returns the exit code. Errors are those of starting.
Result<int> run_control_plane(const Config& config);

// Reads the configuration and the certificates without opening a socket.
Result<void> check_control_plane(const Config& config);

}  // namespace gantry::xds_server

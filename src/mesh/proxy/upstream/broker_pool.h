// The upstream state that all clients share. It outlives every session.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>

#include "proxy/discovery/clusters.h"
#include "proxy/upstream/broker_gate.h"
#include "proxy/upstream/endpoints.h"
#include "proxy/upstream/kept_bytes.h"
#include "remoting/client.h"

namespace gantry::proxy {

class UpstreamSession;

struct BrokerPool {
  Clusters& clusters;
  Endpoints endpoints;
  // Limits the heartbeats kept for replay, in total and per client. One usually takes a few KiB.
  KeptBytes heartbeat_bytes{std::size_t{256} * 1024 * 1024, 256 * 1024};
  // Opens the sessions' connections and sends the health probes.
  remoting::Client transport;
  // For requests without a client identity. Their timeouts close connections, which a probe would misread.
  remoting::Client shared;
  std::size_t cleanup_requests = 0;  // In flight for filters whose client has disconnected.
  std::unordered_map<std::uint64_t, std::weak_ptr<UpstreamSession>> session_by_connection{};
  // A send to this address has failed in a way that a change of master would explain.
  std::function<void(const std::string& address)> on_send_failed = [](const std::string&) {};
  // Must admit every request of a client. Null unless the proxy is open to other machines and checks nobody.
  std::unique_ptr<BrokerGate> gate{};

  // Whether a request that any broker can serve should go to another one.
  bool avoids(const std::string& address) {
    return endpoints.at(address).health.is_ejected() || (gate && gate->refuses(address));
  }
};

}  // namespace gantry::proxy

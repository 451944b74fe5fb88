// Finds the routing rule for a request, in the configured table or from on-demand discovery.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>

#include "proxy/discovery/clusters.h"
#include "proxy/protocol/active_request.h"
#include "routing/live_routes.h"

namespace gantry::proxy {

class RouteRules {
 public:
  using RoutePtr = std::shared_ptr<const routing::Route>;

  // Producers follow a changed table after `migration_delay`; see routing/live_routes.h.
  RouteRules(const Clusters& clusters, std::chrono::milliseconds migration_delay)
      : clusters_(clusters), configured_(migration_delay.count()) {}

  // Call it after the table's clusters are in use.
  void use(routing::RouteTable table);
  const routing::LiveRoutes& configured() const { return configured_; }
  bool empty() const;

  // Null if no rule matches, in which case all the topic's brokers are used.
  RoutePtr find(const routing::Request& request) const;
  // `direction` is routing::kSends or routing::kReads.
  RoutePtr find(std::int32_t direction, std::string_view topic, const ActiveRequest& request) const;
  // Whether a send names a broker outside its rule, where no consumer would look. The producer's route is outdated.
  bool is_misdirected(const routing::Route& route, const ActiveRequest& send) const;
  // Whether the file's routes lead nowhere for this send, read or route lookup.
  bool rejects(const ActiveRequest& request) const;

 private:
  bool has_writable_broker(const routing::Route& route, std::string_view topic) const;

  const Clusters& clusters_;
  routing::LiveRoutes configured_;
};

}  // namespace gantry::proxy

#include "proxy/telemetry/view.h"

#include <fmt/format.h>

#include <algorithm>

#include "proxy/discovery/xds_snapshot.h"

namespace gantry::proxy {

const EndpointView* endpoint_at(const ProxyView& view, std::string_view address) {
  const auto found = std::ranges::find(view.endpoints, address, &EndpointView::address);
  return found == view.endpoints.end() ? nullptr : &*found;
}

Readiness readiness_of(const ProxyView& view) {
  if (view.draining) return {false, "draining"};
  if (!view.start_problem.empty()) return {false, view.start_problem};
  // what name servers have said once goes on to serve clients while they are silent, and those that come anew must reach it
  const auto is_known = [](const ClusterView& cluster) { return cluster.answered || !cluster.brokers.empty(); };
  // A control plane may name no broker before the first request.
  if (view.access && view.access->is_required && !view.access->problem.empty() &&
      std::ranges::any_of(view.clusters, [](const ClusterView& cluster) { return !cluster.brokers.empty(); }))
    return {false, view.access->problem};
  if (view.xds) {
    const std::string stale = xds_stale_reason(*view.xds);
    if (std::ranges::none_of(view.clusters, is_known)) return {false, stale.empty() ? "waiting for brokers" : stale};
    return {true, stale.empty() ? "LIVE" : "LIVE; routes are stale: " + stale};
  }
  if (std::ranges::none_of(view.clusters, is_known)) return {false, "no name server has answered yet"};
  // clients are served all the same, and with no proxy ready they would be cut off from every cluster
  std::string why = "LIVE";
  for (const ClusterView& cluster : view.clusters) {
    if (!cluster.answered)
      why +=
          fmt::format("; no name server of cluster {} ({}) answers: clients are told {}", cluster.name,
                      cluster.name_servers, is_known(cluster) ? "what is known of it" : "of the other clusters alone");
  }
  return {true, std::move(why)};
}

}  // namespace gantry::proxy

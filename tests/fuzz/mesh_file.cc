// The file of clusters and routes: what is accepted can be used, and what is not says why.
#include "route_config/mesh_file.h"

#include <algorithm>

#include "fuzz.h"

namespace route_config = gantry::route_config;

FUZZ_TARGET(input) {
  const auto mesh = route_config::parse_mesh(input, "mesh.yaml", {{"default", "127.0.0.1:9876"}});
  if (!mesh) {
    FUZZ_CHECK(!mesh.error().message.empty());
    return;
  }
  FUZZ_CHECK(!mesh->clusters.empty());
  for (const auto& route : mesh->routes) {
    FUZZ_CHECK(!route.destinations.empty() || &route == &mesh->routes.back());
    for (const auto& destination : route.destinations) {
      FUZZ_CHECK(std::ranges::find(mesh->clusters, destination.cluster, &route_config::NameServers::cluster) !=
                 mesh->clusters.end());
    }
  }
}

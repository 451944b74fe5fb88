#include "injection/istio.h"

#include <string_view>

#include "injection/tree.h"

namespace gantry::injection {
namespace {

constexpr std::string_view kIstioProxy = "istio-proxy";
constexpr std::string_view kIstioUser = "1337";

}  // namespace

// If Istio's proxy is an ordinary container, it starts after all init containers. A sidecar that followed istio-init
// would then wait for its routes for ever, so it stays in front.
std::size_t containers_before_sidecar(const yaml::Node& spec) {
  std::size_t seen = 0, before = 0;
  bool has_proxy = false;
  for (const yaml::Node& container : items_at(spec, {"initContainers"})) {
    const std::string_view name = text_at(container, {"name"});
    ++seen;
    if (name == kIstioProxy || name == "istio-init" || name == "istio-validation") before = seen;
    if (name == kIstioProxy) has_proxy = true;
  }
  return has_proxy ? before : 0;
}

// An application that has Istio's user ID is not in the mesh, and must still be captured.
std::string mesh_user(const yaml::Node& spec, const Settings& settings) {
  bool is_taken = false;
  for (const std::string_view list : {"initContainers", "containers"}) {
    for (const yaml::Node& container : items_at(spec, {list})) {
      const std::string_view name = text_at(container, {"name"});
      const std::string_view own = text_at(container, {"securityContext", "runAsUser"});
      if (name == kIstioProxy) return std::string(own == kIstioUser || own == "0" ? std::string_view() : own);
      if ((own.empty() ? text_at(spec, {"securityContext", "runAsUser"}) : own) == kIstioUser) is_taken = true;
    }
  }
  return is_taken ? settings["run-as-user"] : std::string();
}

}  // namespace gantry::injection

#include "init/cluster_hpas.h"

#include <boost/json/serialize.hpp>

#include "base/json_members.h"
#include "init/blocking.h"
#include "kube_api/scale.h"

namespace gantry::init {
namespace {

bool scales(const boost::json::object& hpa, const Request& request) {
  const boost::json::object* metadata = object_in(hpa, "metadata");
  const boost::json::object* spec = object_in(hpa, "spec");
  const boost::json::object* target = spec == nullptr ? nullptr : object_in(*spec, "scaleTargetRef");
  return metadata != nullptr && target != nullptr && text_in(*target, "name") == request.name &&
         text_in(*target, "kind") == request.kind && text_in(*metadata, "name") != "keda-hpa-" + request.name;
}

}  // namespace

Result<std::vector<ExistingHpa>> find_cluster_hpas(const Request& request) {
  auto access = kube_api::in_cluster();
  if (!access) return std::unexpected(access.error());
  boost::asio::io_context io(1);
  kube_api::Client client(io, std::move(*access));
  const std::string scope = request.namespace_.empty() ? "" : "/namespaces/" + request.namespace_;
  std::vector<std::string> found;
  const auto keep = [&](boost::json::object& item) {
    if (!scales(item, request)) return;
    item["apiVersion"] = "autoscaling/v2";  // The items of a list have neither.
    item["kind"] = "HorizontalPodAutoscaler";
    found.push_back(boost::json::serialize(item));
  };
  const std::string path = fmt::format("/apis/autoscaling/v2{}/horizontalpodautoscalers", scope);
  const auto listed = run_blocking(io, client.list(path, {}, [&] { found.clear(); }, keep));
  if (!listed) return std::unexpected(listed.error());
  std::vector<ExistingHpa> hpas;
  for (const std::string& text : found) {
    auto hpa = read_existing_hpa(text, "the workload's HPA");
    if (!hpa) return std::unexpected(hpa.error());
    hpas.push_back(std::move(*hpa));
  }
  return hpas;
}

Result<std::optional<KubeAutoscaler>> find_cluster_object(const Request& request) {
  auto access = kube_api::in_cluster();
  if (!access) return std::unexpected(access.error());
  boost::asio::io_context io(1);
  kube_api::Client client(io, std::move(*access));
  Inventory inventory;
  const auto keep = [&](boost::json::object& item) { std::ignore = add_to_inventory(std::move(item), inventory); };
  const std::string path = fmt::format("/apis/keda.sh/v1alpha1/namespaces/{}/scaledobjects", request.namespace_);
  const auto listed = run_blocking(io, client.list(path, {}, [&] { inventory = {}; }, keep));
  if (!listed) return std::unexpected(listed.error());
  const auto found = inventory.autoscalers.find({request.namespace_, request.name, request.kind});
  if (found == inventory.autoscalers.end() || !found->second.has_trigger_of_gantry) return std::nullopt;
  return found->second;
}

Result<std::int32_t> find_cluster_replicas(const Request& request) {
  auto access = kube_api::in_cluster();
  if (!access) return fail(Errc::unavailable, "{}", access.error().message);
  boost::asio::io_context io(1);
  kube_api::ScaleReader scale(std::make_shared<kube_api::Client>(io, std::move(*access)), request.namespace_,
                              {.name = request.name, .api_version = request.api_version, .kind = request.kind});
  return run_blocking(io, scale.read());
}

}  // namespace gantry::init

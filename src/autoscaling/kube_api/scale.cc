#include "kube_api/scale.h"

#include <limits>

#include "base/json_members.h"

namespace gantry::kube_api {

// Only the API server knows a kind's plural.
boost::asio::awaitable<Result<std::string>> ScaleReader::discover_path() {
  const std::string group =
      fmt::format("/{}/{}", target_.api_version.contains('/') ? "apis" : "api", target_.api_version);
  const auto listed = co_await client_->get(group);
  if (!listed) co_return std::unexpected(in_context(target_.api_version, listed.error()));
  const boost::json::value* resources = listed->if_contains("resources");
  if (resources != nullptr && resources->is_array()) {
    for (const boost::json::value& item : resources->get_array()) {
      const boost::json::object* resource = item.if_object();
      if (resource == nullptr || text_in(*resource, "kind") != target_.kind) continue;
      const std::string_view plural = text_in(*resource, "name");
      if (!plural.contains('/'))
        co_return fmt::format("{}/namespaces/{}/{}/{}/scale", group, namespace_, plural, target_.name);
    }
  }
  co_return fail(Errc::not_found, "{} has no kind {}", target_.api_version, target_.kind);
}

boost::asio::awaitable<Result<std::int32_t>> ScaleReader::read() {
  if (path_.empty()) {
    auto path = co_await discover_path();
    if (!path) co_return std::unexpected(path.error());
    path_ = std::move(*path);
  }
  const auto scale = co_await client_->get(path_);
  if (!scale) co_return std::unexpected(scale.error());
  const boost::json::object* spec = object_in(*scale, "spec");
  const boost::json::value* replicas = spec == nullptr ? nullptr : spec->if_contains("replicas");
  if (spec != nullptr && replicas == nullptr) co_return 0;  // The API server leaves out a count of 0.
  const std::int64_t* count = replicas == nullptr ? nullptr : replicas->if_int64();
  if (count == nullptr || *count < 0 || *count > std::numeric_limits<std::int32_t>::max())
    co_return fail(Errc::corrupt, "{} has no valid spec.replicas", path_);
  co_return static_cast<std::int32_t>(*count);
}

}  // namespace gantry::kube_api

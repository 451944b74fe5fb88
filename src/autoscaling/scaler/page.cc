#include "scaler/page.h"

#include "rocketmq/identity.h"
#include "scaler/explanation_json.h"
#include "scaler/peer_explanations.h"
#include "scaler/state_json.h"
#include "web_assets.h"

namespace gantry::scaler {
namespace {

constexpr std::string_view kObjects = "/api/scaled-objects";

http::Response serve_list(const ScaledObjects& objects, const Replicas& replicas, const http::Request& request) {
  const auto query = parse_list_query(request.query);
  if (!query) return http::error(query.error());
  return http::json(list_json(objects, replicas, *query, rocketmq::unix_now_ms()));
}

// ".../NAMESPACE/NAME"
http::Response serve_object(const ScaledObjects& objects, const Replicas& replicas, const http::Request& request) {
  const std::string which = request.path.substr(kObjects.size() + 1);
  const std::size_t slash = which.find('/');
  if (slash == std::string::npos) return http::error(404, "expected /api/scaled-objects/NAMESPACE/NAME");
  auto object =
      object_json(objects, replicas, which.substr(0, slash), which.substr(slash + 1), rocketmq::unix_now_ms());
  return object ? http::json(*object) : http::error(object.error());
}

boost::asio::awaitable<http::Response> serve_explanations(boost::asio::io_context& io,
                                                          std::shared_ptr<const ScaledObjects> objects,
                                                          std::function<const Replicas&()> replicas,
                                                          std::optional<net::Endpoint> peers, http::Request request) {
  const std::string name(request.parameter("name"));
  std::vector<Result<boost::json::object>> others;
  if (peers && request.parameter("local") != "true") others = co_await query_peers(io, *peers, name);
  const auto found = explanations_json(*objects, replicas(), name, rocketmq::unix_now_ms(), others);
  if (found) co_return http::json(*found);
  // Its own field tells this 404 from that of a server without the route.
  co_return http::json(boost::json::object{{"not_found", found.error().message}}, 404);
}

}  // namespace

void serve_page(boost::asio::io_context& io, http::Server& server, std::shared_ptr<const ScaledObjects> objects,
                std::function<const Replicas&()> replicas, std::optional<net::Endpoint> peers) {
  std::vector<http::Asset> assets;
  for (const web::Asset& asset : web::page("scaler")) assets.push_back({asset.path, asset.text()});
  server.assets(assets);
  server.get(std::string(kObjects),
             [=](const http::Request& request) { return serve_list(*objects, replicas(), request); });
  server.get(fmt::format("{}/*", kObjects),
             [=](const http::Request& request) { return serve_object(*objects, replicas(), request); });
  server.route_async("GET", "/api/explanations", [=, &io](http::Request request) {
    return serve_explanations(io, objects, replicas, peers, std::move(request));
  });
  server.get("/healthz", [](const http::Request&) { return http::text("ok\n"); });
}

}  // namespace gantry::scaler

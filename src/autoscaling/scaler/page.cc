#include "scaler/page.h"

#include <random>

#include "http/percent_encoding.h"
#include "net/clock.h"
#include "rocketmq/identity.h"
#include "scaler/explanation_json.h"
#include "scaler/peers.h"
#include "scaler/replica_watch.h"
#include "scaler/state_json.h"
#include "web_assets.h"

namespace gantry::scaler {
namespace {

constexpr std::string_view kObjects = "/api/scaled-objects";

struct Page {
  boost::asio::io_context& io;
  std::shared_ptr<const ScaledObjects> objects;
  std::function<const Replicas&()> replicas;
  std::optional<net::Endpoint> peers;
  std::string instance;  // lets a replica recognize its own request
  std::shared_ptr<ReplicaWatch> watch;
};

// A request with local=true comes from another replica, and is not forwarded again.
boost::asio::awaitable<PeerResponses> ask_peers(const Page& page, const http::Request& request, std::string path) {
  if (request.parameter("local") == "true") co_return PeerResponses();
  if (page.watch) co_await page.watch->wake();
  if (!page.peers) co_return PeerResponses();
  co_return co_await query_peers(page.io, *page.peers, std::move(path));
}

// Its own field tells this 404 from that of a server without the route.
http::Response not_found(const Error& error) {
  return http::json(boost::json::object{{"not_found", error.message}}, 404);
}

boost::asio::awaitable<http::Response> serve_list(Page page, http::Request request) {
  const auto query = parse_list_query(request.query);
  if (!query) co_return http::error(query.error());
  std::string path = "/api/triggers?from=" + page.instance;
  const PeerResponses others = co_await ask_peers(page, request, std::move(path));
  co_return http::json(list_json(*page.objects, page.replicas(), *query, net::unix_now_ms(), others));
}

// ".../NAMESPACE/NAME"
boost::asio::awaitable<http::Response> serve_object(Page page, http::Request request) {
  const std::string which = request.path.substr(kObjects.size() + 1);
  const std::size_t slash = which.find('/');
  if (slash == std::string::npos) co_return http::error(404, "expected /api/scaled-objects/NAMESPACE/NAME");
  const std::string namespace_name = which.substr(0, slash), name = which.substr(slash + 1);
  std::string path =
      fmt::format("{}/{}/{}?local=true", kObjects, http::percent_encode(namespace_name), http::percent_encode(name));
  const PeerResponses others = co_await ask_peers(page, request, std::move(path));
  const auto object = object_json(*page.objects, page.replicas(), namespace_name, name, net::unix_now_ms(), others);
  if (!object) co_return http::error(object.error());
  co_return http::json(*object);
}

boost::asio::awaitable<http::Response> serve_explanations(Page page, http::Request request) {
  const std::string name(request.parameter("name"));
  std::string path = "/api/explanations?local=true&name=" + http::percent_encode(name);
  const PeerResponses others = co_await ask_peers(page, request, std::move(path));
  const auto found = explanations_json(*page.objects, page.replicas(), name, net::unix_now_ms(), others);
  if (!found) co_return not_found(found.error());
  co_return http::json(*found);
}

}  // namespace

void serve_page(boost::asio::io_context& io, http::Server& server, std::shared_ptr<const ScaledObjects> objects,
                std::function<const Replicas&()> replicas, std::optional<net::Endpoint> peers,
                std::shared_ptr<ReplicaWatch> watch) {
  std::vector<http::Asset> assets;
  for (const web::Asset& asset : web::page("scaler")) assets.push_back({asset.path, asset.text()});
  server.assets(assets);
  const Page page{io, std::move(objects), std::move(replicas), std::move(peers), std::to_string(std::random_device()()),
                  std::move(watch)};
  const auto route = [&](std::string path, auto serve) {
    server.route_async("GET", std::move(path), [=](http::Request request) { return serve(page, std::move(request)); });
  };
  route(std::string(kObjects), serve_list);
  route(fmt::format("{}/*", kObjects), serve_object);
  route("/api/explanations", serve_explanations);
  server.get("/api/triggers", [page](const http::Request& request) {
    if (request.parameter("from") == page.instance) return http::json(boost::json::object());
    return http::json(triggers_json(*page.objects, page.replicas(), net::unix_now_ms()));
  });
  server.get("/healthz", [](const http::Request&) { return http::text("ok\n"); });
}

}  // namespace gantry::scaler

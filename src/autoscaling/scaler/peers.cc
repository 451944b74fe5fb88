#include "scaler/peers.h"

#include <spdlog/spdlog.h>

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstdlib>

#include "http/client.h"
#include "kube_api/client.h"
#include "net/resolver.h"
#include "rocketmq/for_each.h"

namespace gantry::scaler {
namespace {

constexpr std::chrono::milliseconds kPeerTimeout{2'000};  // for DNS, then for a response; explain waits 5 s
constexpr std::size_t kPeerRequestsMax = 512;             // In flight. There can be a replica on each node.

boost::asio::awaitable<Result<boost::json::object>> query_peer(std::string address, std::string path) {
  std::string url = fmt::format("http://{}{}", address, path);
  http::GetOptions options;
  options.timeout = kPeerTimeout;
  options.body_bytes_max = 32 << 20;
  const auto response = co_await http::get(std::move(url), std::move(options));
  if (!response) co_return std::unexpected(response.error());
  auto body = kube_api::parse_object(response->body);
  if (body && (response->status == 200 || body->contains("not_found"))) co_return body;
  co_return fail(Errc::corrupt, "{} responded with status {}", address, response->status);
}

}  // namespace

std::optional<net::Endpoint> peers_from_environment() {
  const char* text = std::getenv("GANTRY_SCALER_PEERS");
  if (text == nullptr || *text == '\0') return std::nullopt;
  const auto peers = net::parse_endpoint(text);
  if (peers) return *peers;
  spdlog::warn("scaler: GANTRY_SCALER_PEERS is ignored: {}", peers.error().message);
  return std::nullopt;
}

boost::asio::awaitable<PeerResponses> query_peers(boost::asio::io_context& io, net::Endpoint peers, std::string path) {
  const auto lookup = net::Lookup::start(io.get_executor(), peers.host, kPeerTimeout);
  boost::system::error_code ignored;
  co_await lookup->async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, ignored));
  const Result<net::Addresses> addresses = lookup->result();
  if (!addresses) co_return PeerResponses(1, std::unexpected(addresses.error()));
  rocketmq::IndexedWork<Result<boost::json::object>> query = [&](std::size_t index) {
    return query_peer(net::to_string(net::Endpoint{(*addresses)[index].to_string(), peers.port}), path);
  };
  co_return co_await rocketmq::for_each(io, addresses->size(), kPeerRequestsMax, std::move(query));
}

}  // namespace gantry::scaler

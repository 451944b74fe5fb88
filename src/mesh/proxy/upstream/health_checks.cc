#include "proxy/upstream/health_checks.h"

#include <spdlog/spdlog.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "net/clock.h"
#include "net/endpoint.h"
#include "net/resolver.h"
#include "rocketmq/probe.h"

namespace gantry::proxy {

namespace {
constexpr std::chrono::milliseconds kHealthProbeTimeout{routing::EndpointHealth::kProbeTimeoutMs};
}  // namespace

HealthChecks::HealthChecks(boost::asio::io_context& io, net::Scope& scope, Endpoints& endpoints,
                           remoting::Client& client, Told on_gone, Told on_back, Told on_hanging,
                           FindConnection find_connection)
    : io_(io),
      scope_(scope),
      endpoints_(endpoints),
      client_(client),
      on_gone_(std::move(on_gone)),
      on_back_(std::move(on_back)),
      on_hanging_(std::move(on_hanging)),
      find_connection_(std::move(find_connection)) {}

void HealthChecks::start() {
  scope_.after(kEvery, [this] { look(); });
}

void HealthChecks::look() {
  start();
  const std::int64_t now = net::steady_now_ms();
  for (const std::string& address : endpoints_.hanging(now)) {
    if (endpoints_.at(address).health.is_ejected()) continue;  // nobody waits for it
    if (hanging_log_.admit())
      spdlog::warn("proxy: broker {} has not responded to any send for {} ms: directing producers to other brokers",
                   address, routing::StoringHealth::kSilenceMs);
    on_hanging_(address);
  }
  for (const std::string& address : endpoints_.in_doubt(now)) {
    endpoints_.at(address).health.probe_begun();
    send_probe(address, [this, address](Verdict verdict) {
      Endpoint& endpoint = endpoints_.at(address);
      if (verdict == Verdict::unknown) return endpoint.health.probe_abandoned(net::steady_now_ms());
      endpoint.refuses_connections = verdict == Verdict::refuses || verdict == Verdict::closes;
      probed(address, verdict == Verdict::responds);
    });
  }
}

// A broker that refuses connections needs no ejection for its sends to move, and one that hangs is found by look().
void HealthChecks::verify(const std::string& address) {
  if (!verifying_.insert(address).second) return;
  send_probe(address, [this, address](Verdict verdict) {
    if (verdict == Verdict::closes) {
      endpoints_.at(address).refuses_connections = true;
      probed(address, false);
    }
    verifying_.erase(address);
    endpoints_.at(address).is_suspect = false;
    on_back_(address);
  });
}

void HealthChecks::send_probe(const std::string& address, std::function<void(Verdict)> done) {
  scope_.spawn("a health check", resolve_and_probe(address, scope_.guard(std::move(done))));
}

// A failed lookup says nothing about a broker, unless its name no longer exists and no connection to it works.
boost::asio::awaitable<void> HealthChecks::resolve_and_probe(std::string address, std::function<void(Verdict)> done) {
  const auto endpoint = net::parse_endpoint(address);
  if (!endpoint) co_return done(Verdict::silent);
  const auto lookup = net::Lookup::start(io_.get_executor(), endpoint->host, kHealthProbeTimeout);
  co_await lookup->async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  const auto found = lookup->result();
  if (found) co_return probe_new_connection(address, std::move(done));
  if (!scope_.is_cancelled() && dns_log_.admit()) spdlog::warn("proxy: broker {}: {}", address, found.error().message);
  const bool is_deleted = found.error().code == Errc::unavailable;
  probe_older_connection(address, is_deleted ? Verdict::refuses : Verdict::unknown, std::move(done));
}

// A new connection is closed without a response by a proxy whose broker is dead, and by a broker at its connection
// limit. Only the latter still responds on its older connections.
void HealthChecks::probe_new_connection(const std::string& address, std::function<void(Verdict)> done) {
  const std::int64_t expires_ms = net::steady_now_ms() + kHealthProbeTimeout.count();
  auto on_result = [this, address, expires_ms, done = std::move(done)](Result<wire::Command>&& result) {
    if (result) return done(Verdict::responds);
    const Errc error = result.error().code;
    if (error == Errc::resource_exhausted) return done(Verdict::unknown);
    if (error == Errc::unavailable) return done(Verdict::refuses);
    if (error != Errc::timeout || net::steady_now_ms() >= expires_ms) return done(Verdict::silent);
    probe_older_connection(address, Verdict::closes, done);
  };
  client_.call(address, rocketmq::probe(), kHealthProbeTimeout, std::move(on_result));
}

void HealthChecks::probe_older_connection(const std::string& address, Verdict otherwise,
                                          std::function<void(Verdict)> done) {
  const std::shared_ptr<remoting::Peer> older = find_connection_(address);
  if (!older) return done(otherwise);
  older->send_request(rocketmq::probe(), kHealthProbeTimeout,
                      [otherwise, done = std::move(done)](Result<wire::Command>&& result) {
                        if (result) return done(Verdict::responds);
                        done(result.error().code == Errc::resource_exhausted ? Verdict::unknown : otherwise);
                      });
}

void HealthChecks::probed(const std::string& address, bool answered) {
  if (!endpoints_.at(address).health.probed(net::steady_now_ms(), answered)) return;
  if (answered) {
    spdlog::info("proxy: broker {} answers again", address);
    endpoints_.at(address).storing.is_back();
    return on_back_(address);
  }
  spdlog::warn(
      "proxy: broker {} is unresponsive; its requests are rejected at once until it responds, so that clients use "
      "other brokers",
      address);
  on_gone_(address);
}

}  // namespace gantry::proxy

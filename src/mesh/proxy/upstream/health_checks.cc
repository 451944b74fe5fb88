#include "proxy/upstream/health_checks.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "proxy/protocol/probe.h"

namespace gantry::proxy {

HealthChecks::HealthChecks(boost::asio::io_context& io, Endpoints& endpoints, remoting::Client& client, Told on_gone,
                           Told on_back, Told on_hanging, FindConnection find_connection)
    : endpoints_(endpoints),
      client_(client),
      on_gone_(std::move(on_gone)),
      on_back_(std::move(on_back)),
      on_hanging_(std::move(on_hanging)),
      find_connection_(std::move(find_connection)),
      alarm_(io, [this] { look(); }) {}

void HealthChecks::look() {
  alarm_.ring_after(kEvery);
  const std::int64_t now = steady_now_ms();
  for (const std::string& address : endpoints_.hanging(now)) {
    if (endpoints_.at(address).health.is_ejected()) continue;  // nobody waits for it
    if (hanging_log_.admit())
      spdlog::warn(
          "proxy: broker {} has not responded to any send for {} ms: directing producers to other brokers",
          address, routing::StoringHealth::kSilenceMs);
    on_hanging_(address);
  }
  for (const std::string& address : endpoints_.in_doubt(now)) {
    endpoints_.at(address).health.probe_begun();
    send_probe(address, [this, address](Verdict verdict) {
      Endpoint& endpoint = endpoints_.at(address);
      if (verdict == Verdict::unknown) return endpoint.health.probe_abandoned(steady_now_ms());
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

// A new connection is closed without a response by a proxy whose broker is dead, and by a broker at its connection
// limit. Only the latter still responds on its older connections.
void HealthChecks::send_probe(const std::string& address, std::function<void(Verdict)> done) {
  static constexpr std::chrono::milliseconds kTimeout{routing::EndpointHealth::kProbeTimeoutMs};
  const std::int64_t expires_ms = steady_now_ms() + kTimeout.count();
  auto on_result = [this, address, expires_ms, done = std::move(done)](Result<wire::Command>&& result) {
    if (result) return done(Verdict::responds);
    const Errc error = result.error().code;
    if (error == Errc::resource_exhausted) return done(Verdict::unknown);
    if (error == Errc::unavailable) return done(Verdict::refuses);
    if (error != Errc::timeout || steady_now_ms() >= expires_ms) return done(Verdict::silent);
    const std::shared_ptr<remoting::Peer> older = find_connection_(address);
    if (!older) return done(Verdict::closes);
    older->send_request(probe(), kTimeout, [done](Result<wire::Command>&& second) {
      if (second) return done(Verdict::responds);
      done(second.error().code == Errc::resource_exhausted ? Verdict::unknown : Verdict::closes);
    });
  };
  client_.call(address, probe(), kTimeout, std::move(on_result));
}

void HealthChecks::probed(const std::string& address, bool answered) {
  if (!endpoints_.at(address).health.probed(steady_now_ms(), answered)) return;
  if (answered) {
    spdlog::info("proxy: broker {} answers again", address);
    endpoints_.at(address).storing.is_back();
    return on_back_(address);
  }
  spdlog::warn(
      "proxy: broker {} gives no answers: until it does, what is for it is refused at once, so that clients take "
      "others",
      address);
  on_gone_(address);
}

}  // namespace gantry::proxy

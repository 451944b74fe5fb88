#include "proxy/upstream/endpoints.h"

#include <chrono>
#include <utility>

#include "net/clock.h"

namespace gantry::proxy {

std::string no_answers(std::string_view address) { return fmt::format("broker {} gives no answers", address); }

Result<void> Endpoint::may_be_asked() {
  if (!health.refuses(net::steady_now_ms())) return {};
  ++refused;
  return std::unexpected(Error{Errc::unavailable, no_answers(address_)});
}

void Endpoint::connected() {
  if (connections++ == 0) connected_ms_ = net::steady_now_ms();
}

Result<void> Endpoint::begin(const Load& load, std::size_t of_client) {
  if (auto may = may_be_asked(); !may) return may;
  if (!load.waits && of_client >= all_.limits_.client_requests_max) {
    ++refused;
    return fail(Errc::resource_exhausted, "{} requests of this client are under way to broker {}", of_client, address_);
  }
  constexpr std::size_t kSmall = 64 * 1024;
  const bool may_always = of_client < all_.limits_.client_requests_min && load.bytes <= kSmall;
  if (!load.waits && !may_always &&
      (active >= all_.limits_.requests_max || active_bytes + load.bytes > all_.limits_.bytes_max)) {
    ++refused;
    return fail(Errc::resource_exhausted, "{} requests with {} bytes are under way to broker {}", active, active_bytes,
                address_);
  }
  ++requests;
  if (load.waits) {
    ++waiting;
  } else {
    ++active;
    ++all_.under_way_;
    active_bytes += load.bytes;
    const std::int64_t now = net::steady_now_ms();
    health.began(now);
    if (load.stores) storing.began(now);
  }
  return {};
}

void Endpoint::end(const Load& load, Outcome outcome) {
  if (outcome == Outcome::unanswered) ++failures;
  const std::int64_t now = net::steady_now_ms();
  if (outcome == Outcome::answered) responded_ms = now;
  if (load.waits) {
    --waiting;
    if (outcome == Outcome::answered) health.heard(now);
    return;
  }
  --active;
  --all_.under_way_;
  ++all_.ended_;
  active_bytes -= load.bytes;
  if (load.stores) storing.ended(now, outcome == Outcome::answered);
  if (outcome == Outcome::abandoned) return health.forgotten();
  health.ended(now, outcome == Outcome::answered);
}

std::vector<std::string> Endpoints::in_doubt(std::int64_t now_ms) const {
  std::vector<std::string> all;
  for (const auto& [address, endpoint] : all_) {
    if (endpoint.health.wants_probe(now_ms)) all.push_back(address);
  }
  return all;
}

std::vector<std::string> Endpoints::hanging(std::int64_t now_ms) {
  std::vector<std::string> all;
  for (auto& [address, endpoint] : all_) {
    if (endpoint.storing.gives_up(now_ms, endpoint.active_bytes)) all.push_back(address);
  }
  return all;
}

bool Endpoints::gives_no_answers(std::string_view address, bool to_messages, std::int64_t now_ms) const {
  const auto found = all_.find(address);
  return found != all_.end() &&
         (found->second.health.is_ejected() || (to_messages && found->second.storing.hangs(now_ms)));
}

Endpoint& Endpoints::at(std::string_view address) {
  const auto found = all_.find(address);
  if (found != all_.end()) return found->second;
  if (all_.size() >= kRememberedMax) {
    std::erase_if(all_, [](const auto& entry) {
      const Endpoint& endpoint = entry.second;
      return endpoint.connections + endpoint.active + endpoint.waiting == 0;
    });
  }
  return all_.emplace(std::string(address), Endpoint(std::string(address), *this)).first->second;
}

}  // namespace gantry::proxy

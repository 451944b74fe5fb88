#include "proxy/downstream/draining.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "proxy/protocol/client_version.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;

void Draining::add(const std::shared_ptr<UpstreamSession>& session, const std::shared_ptr<FilterChain>& filters) {
  if (session->is_gateway()) return;
  auto& client = connected_[session->client()->id()];
  if (client) return;
  client = std::make_shared<ClientDrain>(session, filters);
  if (!has_begun_) return;
  client->continue_hand_over(false);
  client->close_after_next_response();
}

void Draining::begin(std::chrono::milliseconds linger, std::function<void()> done) {
  linger_ = linger;
  if (done) done_ = std::move(done);
  if (!std::exchange(has_begun_, true)) {
    began_ = Clock::now();
    spdlog::info("proxy: draining: accepting no connections, and {}",
                 lingers() ? "moving each client to another proxy at its next heartbeat"
                           : "closing each one after its last response");
  }
  tick();
}

void Draining::stop() {
  alarm_.stop();
  done_ = nullptr;
  connected_.clear();
  lingering_.clear();
}

bool Draining::waits_for_heartbeat(const ClientDrain& client) const {
  // Only a heartbeat tells the brokers where to push replies.
  if (client.handed_over_at() && !client.session().registration().expects_replies()) return false;
  return lingers() && Clock::now() - began_ < kHeartbeats && client.supports_go_away() && !client.go_away_sent_at();
}

bool Draining::admit(ActiveRequest& request) {
  const auto found = connected_.find(request.from->id());
  if (found == connected_.end() || request.command.is_oneway()) return true;
  ClientDrain& client = *found->second;
  if (client.is_handing_over()) return true;
  if (client.handed_over_at() && !(lingers() && supports_go_away(request.command))) {
    // The error makes the client pause its pulls, so that none is in flight when the connection closes.
    if (request.command.code == code::kPullMessage || request.command.code == code::kLitePullMessage) {
      reject(request);
      return false;
    }
    if (Clock::now() - *client.handed_over_at() < kLastPulls) return true;
  }
  if (lingers()) {
    // UNREGISTER_CLIENT only works on the connections that registered the client.
    const bool unregisters = request.command.code == code::kUnregisterClient;
    const bool moves_now = request.command.code == code::kHeartBeat || client.holds_back(request.command);
    if (waits_for_heartbeat(client) && (unregisters || !moves_now)) return true;
    // A client that ignores GO_AWAY, such as another proxy, must not postpone the close for ever.
    const auto since = client.go_away_sent_at().value_or(client.handed_over_at().value_or(began_));
    if (Clock::now() - since < kGone) client.record_activity();
    if (supports_go_away(request.command) && !unregisters) {
      client.send_go_away(std::move(request.reply));
      return false;
    }
    client.close_after_next_response();
  }
  if (routing::routed_as(request.command.code) != routing::kSends) return true;
  // A busy producer would never become idle.
  reject(request);
  client.close_when_idle();
  return false;
}

void Draining::reject(ActiveRequest& request) {
  recorder_.record(request, request.broker_name());
  request.reply.send(wire::response_code::kServiceNotAvailable, kStoppingRemark);
}

void Draining::on_disconnect(UpstreamSession& session) {
  const auto entry = connected_.extract(session.client()->id());
  if (entry && lingers() && entry.mapped()->can_keep_membership()) {
    entry.mapped()->release_duplicate_memberships();
    lingering_[entry.key()] = {entry.mapped(), Clock::now() + linger_};
  } else {
    session.close();
  }
  last_disconnect_ = Clock::now();
  if (has_begun_) alarm_.ring_after({});
}

void Draining::on_broker_request(const UpstreamSession& session, const remoting::Request& request) {
  const auto found = lingering_.find(session.client()->id());
  if (found != lingering_.end()) found->second.client->on_broker_request(request);
}

void Draining::advance(ClientDrain& client, bool is_late) const {
  client.continue_hand_over(Clock::now() + kLastPulls >= deadline());
  if (client.is_handing_over()) return;
  if (client.is_go_away_delayed()) return client.continue_go_away();
  if (waits_for_heartbeat(client)) return;
  if (is_late) return client.close_now();
  if (client.handed_over_at() && !client.go_away_sent_at()) {
    if (Clock::now() - *client.handed_over_at() >= kLastPulls) client.close_when_idle();
    return;
  }
  const bool gets_go_away_on_next_poll = client.session().has_long_polls() && client.supports_go_away();
  const bool is_quiet = Clock::now() - std::max(began_, client.last_activity()) >= kQuiet;
  if (!lingers() || (is_quiet && !gets_go_away_on_next_poll)) client.close_when_idle();
}

void Draining::tick() {
  constexpr std::chrono::milliseconds kInterval{100}, kCleanupTimeMax{500};
  const auto now = Clock::now();
  const bool is_late = now >= deadline();
  for (const auto& [id, client] : connected_) advance(*client, is_late);
  std::erase_if(lingering_, [&](const auto& entry) {
    UpstreamSession& session = entry.second.client->session();
    const bool has_ended = entry.second.until <= now || session.connections().empty();
    if (has_ended) session.close();
    return has_ended;
  });
  const bool is_over = (connected_.empty() && lingering_.empty()) || (is_late && !lingers());
  const bool is_cleaning_up = pool_.cleanup_requests > 0 && now - last_disconnect_ < kCleanupTimeMax;
  if (!is_over || is_cleaning_up) return alarm_.ring_after(kInterval);
  if (done_) std::exchange(done_, nullptr)();
}

}  // namespace gantry::proxy

#include "proxy/discovery/xds_connection.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "base/json_text.h"
#include "net/clock.h"

namespace gantry::proxy {

namespace {
// A server with no changes sends nothing, so a stream also counts as accepted once it has stayed open this long. That
// does not apply to `gantry xds`, which responds on every new stream.
constexpr std::chrono::seconds kQuietStreamAcceptedAfter{1};
constexpr std::chrono::seconds kXdsProbeAfter{8}, kXdsProbeTimeout{5};
constexpr std::chrono::seconds kFirstResponseTimeoutMax{600};
}  // namespace

XdsConnection::XdsConnection(boost::asio::io_context& io, rpc::ClientConfig config,
                             std::optional<xds_client::Protocol> protocol, xds_client::AdsSession& session,
                             Events events)
    : fixed_protocol_(protocol),
      session_(session),
      events_(std::move(events)),
      client_(io, std::move(config),
              {.on_open = [this] { on_open(); },
               .on_message = [this](std::string_view message) { on_message(message); },
               .on_close = [this](const rpc::Status& status) { on_close(status); }}),
      flush_alarm_(io, [this] { flush(); }),
      confirm_alarm_(io, [this] { confirm_quiet_stream(); }),
      watch_alarm_(io, [this] { watch_stream(); }) {}

void XdsConnection::start() {
  status_.changed_ms = net::steady_now_ms();
  select(fixed_protocol_.value_or(xds_client::Protocol::delta));
  client_.start();
}

void XdsConnection::stop() {
  client_.stop();
  flush_alarm_.stop();
  confirm_alarm_.stop();
  watch_alarm_.stop();
}

void XdsConnection::select(xds_client::Protocol protocol) {
  status_.protocol = protocol;
  const bool is_delta = protocol == xds_client::Protocol::delta;
  client_.set_method(std::string(is_delta ? xds::kDeltaMethod : xds::kStateOfTheWorldMethod));
}

void XdsConnection::flush() {
  for (const std::string& request : session_.take_requests()) client_.send(request);
}

void XdsConnection::on_open() {
  session_.stream_opened(status_.protocol);
  confirm_at_ = net::Alarm::Clock::now() + kQuietStreamAcceptedAfter;
  confirm_alarm_.ring_at(confirm_at_);
  stream_has_responded_ = false;
  is_probing_ = session_.server_reports_missing();
  watch_for(is_probing_ ? kXdsProbeTimeout : first_response_timeout_);
  events_.on_open();
  flush();
}

void XdsConnection::confirm_quiet_stream() {
  if (!session_.protocol() || session_.server_reports_missing()) return;
  if (net::Alarm::Clock::now() < confirm_at_) return confirm_alarm_.ring_at(confirm_at_);
  mark_connected();
}

void XdsConnection::watch_for(std::chrono::seconds silence) {
  watch_at_ = net::Alarm::Clock::now() + silence;
  watch_alarm_.ring_at(watch_at_);
}

void XdsConnection::watch_stream() {
  if (!session_.protocol()) return;
  if (net::Alarm::Clock::now() < watch_at_) return watch_alarm_.ring_at(watch_at_);
  if (!has_ever_responded_) {
    // The server is dead, or it is one that has nothing to send. Only the former is a failure, so none is reported.
    first_response_timeout_ = std::min(2 * first_response_timeout_, kFirstResponseTimeoutMax);
    is_trying_next_server_ = true;
    client_.abandon({rpc::Code::unavailable, "no response"});
  } else if (is_probing_) {
    if (!stream_has_responded_) session_.request_everything();  // Another kind of server may have taken over.
    client_.abandon(
        {rpc::Code::unavailable, fmt::format("no response to a request within {} s", kXdsProbeTimeout.count())});
  } else if (session_.server_reports_missing()) {
    is_probing_ = true;
    session_.probe();
    watch_for(kXdsProbeTimeout);
    flush();
  }
}

void XdsConnection::mark_connected() {
  if (std::exchange(status_.connected, true)) return;
  status_.server = net::to_string(client_.server());
  status_.error.clear();
  status_.changed_ms = net::steady_now_ms();
  ++status_.connections;
  spdlog::info("proxy: connected to control plane {} ({})", status_.server, xds_client::to_string(status_.protocol));
  events_.on_status();
}

void XdsConnection::on_message(std::string_view message) {
  const auto update = session_.receive(message);
  const std::string& rejection = update ? update->nack : update.error().message;
  if (!update || !update->is_unchanged) ++(rejection.empty() ? status_.accepted : status_.rejected);
  if (!rejection.empty() && rejection_log_.admit())
    spdlog::warn("proxy: rejected an xDS update: {}", json_text(boost::json::string(rejection)));
  if (!update) return;
  has_ever_responded_ = stream_has_responded_ = true;
  is_probing_ = false;
  watch_for(kXdsProbeAfter);
  mark_connected();
  if (!update->is_unchanged) events_.on_update(*update);
  flush();
}

void XdsConnection::on_close(const rpc::Status& status) {
  session_.stream_closed();
  if (!fixed_protocol_) {
    const bool lacks_delta = status.code == rpc::Code::unimplemented && status_.protocol == xds_client::Protocol::delta;
    select(lacks_delta ? xds_client::Protocol::state_of_the_world : xds_client::Protocol::delta);
    if (lacks_delta) return client_.retry_same_server();
  }
  if (std::exchange(is_trying_next_server_, false)) return;
  const bool was_connected = std::exchange(status_.connected, false);
  if (was_connected) status_.changed_ms = net::steady_now_ms();
  status_.error = status.message;
  if (was_connected || failure_log_.admit())
    spdlog::warn("proxy: control plane unavailable: {}; retrying, and using the cached routes", status.message);
  events_.on_status();
}

}  // namespace gantry::proxy

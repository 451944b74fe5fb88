// One client's connections to brokers, and its requests in flight on them. Brokers identify clients by connection, so
// these are never shared (docs/development/adr/0007-proxy-connections.md). During a drain, a session can outlive its client.
#pragma once

#include <boost/intrusive/list.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "proxy/upstream/broker_pool.h"
#include "proxy/upstream/registration.h"
#include "remoting/forwarding_peer.h"
#include "remoting/gateway_peer.h"
#include "remoting/upstream_peer.h"

namespace gantry::proxy {

class UpstreamSession : public std::enable_shared_from_this<UpstreamSession> {
 public:
  struct Connection;

 private:
  struct InFlight : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
    void complete(Result<wire::Command>&& result);  // Only the first call has an effect.

    std::shared_ptr<UpstreamSession> session;
    std::shared_ptr<Connection> connection;
    Endpoint::Load load;
    std::uint32_t epoch = 0;
    bool is_pop = false, is_complete = false;
    bool is_forwarded = false;                // See remoting::ForwardingPeer.
    std::string topic;                        // Of a send.
    std::optional<std::int64_t> pull_offset;  // Of a long-polling pull.
    remoting::Reply reply;                    // Receives the result, unless `on_result` is set.
    remoting::ResponseCallback on_result;
  };
  using InFlightList = boost::intrusive::list<InFlight, boost::intrusive::constant_time_size<false>>;

 public:
  struct Connection {
    std::shared_ptr<remoting::Peer> peer;
    remoting::UpstreamPeer* upstream = nullptr;  // The same object.
    Endpoint* endpoint = nullptr;
    // This client's share of the endpoint's load, without long polls.
    std::size_t requests = 0, bytes = 0, messages = 0;
    std::uint32_t epoch = 0;  // Requests from an earlier epoch no longer count as load.
    bool is_being_probed = false;
    InFlightList sends;
  };
  using Connections = std::map<std::string, std::shared_ptr<Connection>, std::less<>>;  // By address.

  UpstreamSession(std::shared_ptr<remoting::Peer> client, BrokerPool& pool);

  const std::shared_ptr<remoting::Peer>& client() const { return client_; }
  bool has_client() const { return client_->is_open(); }
  // Whether the proxy itself writes the requests, for a gRPC client. They are signed last, by sign().
  bool is_gateway() const { return gateway_ != nullptr; }
  void sign(wire::Command& request) const {
    if (gateway_ != nullptr) gateway_->sign(request);
  }
  const routing::Labels& client_labels();  // What a route's `source` matches.
  Registration& registration() { return registration_; }

  // Returns the open connection, or opens one and replays the heartbeat on it. Fails for an ejected broker, unless
  // `even_if_ejected`.
  Result<std::shared_ptr<Connection>> connect(const std::string& address, bool even_if_ejected = false);
  const Connections& connections() const { return connections_; }
  bool is_connected_to(std::string_view address) const;
  const std::string* address_of(std::uint64_t connection_id) const;  // Null if it is not this session's.
  void on_connection_closed(std::uint64_t connection_id);
  // Closes the matching connections after flushing their writes, and returns their number.
  std::size_t close_if(const std::function<bool(const std::string& address, const Connection&)>& predicate);
  void close();

  // Sends a request that is not one-way, and replies with the broker's response or a transport failure.
  void forward(const std::string& address, remoting::Request&& request, std::chrono::milliseconds timeout,
               Endpoint::Load load);
  // Sends a message and leaves the result to the caller, who may retry elsewhere.
  void send(const std::string& address, wire::Command&& message, std::chrono::milliseconds timeout,
            remoting::ResponseCallback on_result);

  // Call it after a timeout or an ejection. A connection that was kept for its one-way messages can stay silent while
  // its broker responds, as after a network fault. It then delivers them in the background, and a new one replaces it.
  void check_kept_connection(const std::string& address);

  // These complete requests early. The brokers' responses are then discarded.
  void abort(const std::string& address);
  void fail_sends(const std::string& address, const std::function<bool(const std::string& topic)>& predicate);
  void fail_long_polls(std::string_view reason);
  void finish_pulls(std::string_view remark);  // With empty responses.

  bool has_long_polls() const { return !long_polls_.empty(); }
  bool has_pops() const { return pops_ > 0; }
  // Whether nothing but long polls is in flight.
  bool is_idle() const { return active_ == 0; }
  void on_idle(std::function<void()> callback) { on_idle_ = std::move(callback); }
  // Keeps the session busy while a request waits inside the proxy, so that a drain does not cut it off.
  using BusyGuard = std::shared_ptr<void>;
  [[nodiscard]] BusyGuard keep_busy();

  // The session stops reading from the brokers when the client's write buffer is full.
  bool is_paused() const { return is_paused_; }
  void resume_reading();

 private:
  void start(const std::string& address, wire::Command&& request, std::chrono::milliseconds timeout,
             std::unique_ptr<InFlight> call);
  void finish(InFlight& call, Result<wire::Command>&& result);
  void release_active();
  void pause_reading();
  static void reset_load(Connection& connection);

  const std::shared_ptr<remoting::Peer> client_;
  const remoting::GatewayPeer* const gateway_;  // The same object, or null.
  remoting::ForwardingPeer* const forwarding_;  // Likewise.
  BrokerPool& pool_;
  routing::Labels client_labels_;
  Connections connections_;
  Registration registration_;
  InFlightList long_polls_;
  std::size_t active_ = 0, pops_ = 0;
  std::function<void()> on_idle_;
  bool is_paused_ = false;
};

// What a result says about the broker's health. A failure caused by the client or by a local limit says nothing.
Endpoint::Outcome health_outcome(const Result<wire::Command>& result, bool client_is_reading);

}  // namespace gantry::proxy

// The schedule by which a stopping proxy drains its clients.
//
// Without --linger there is no other proxy, and each connection closes once its requests have finished. With it, a
// client that supports GO_AWAY gets that in response to its next heartbeat, and registers through another proxy at once.
// Other clients are disconnected, and take up to 30 s to register again. Their broker connections linger meanwhile, so
// that they keep their queues.
//
// A consumer that is served by POP first finishes its messages, and is then moved without waiting for a heartbeat.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>

#include "net/alarm.h"
#include "proxy/downstream/client_drain.h"
#include "proxy/telemetry/request_recorder.h"

namespace gantry::proxy {

class Draining {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kPatience{5};       // The deadline without --linger.
  static constexpr std::chrono::seconds kHeartbeats{31};    // Every client sends a heartbeat within this time.
  static constexpr std::chrono::seconds kLongPatience{51};  // The deadline with --linger; it adds one long poll.
  static constexpr std::chrono::seconds kGone{3};           // The time that a client has to obey GO_AWAY.
  static constexpr std::chrono::seconds kQuiet{1};  // After this idle time, closing is unlikely to hit a request.
  // After a hand-over, the time in which every pull comes back. Some clients wait 30 s for a pull that a close cuts off.
  static constexpr std::chrono::milliseconds kLastPulls{500};

  Draining(boost::asio::io_context& io, const BrokerPool& pool, RequestRecorder& recorder)
      : pool_(pool), recorder_(recorder), alarm_(io, [this] { tick(); }) {}

  // Add the connected clients before begin(), and later ones as they appear. Idempotent.
  void add(const std::shared_ptr<UpstreamSession>& session, const std::shared_ptr<FilterChain>& filters);
  // `done` may be null. It runs once, when no connection is left or the deadline has passed.
  void begin(std::chrono::milliseconds linger, std::function<void()> done);
  bool has_begun() const { return has_begun_; }
  void stop();

  // Whether the request is still served. If not, this class responds to it.
  bool admit(ActiveRequest& request);
  // Closes the session of a disconnected client, or lets it linger.
  void on_disconnect(UpstreamSession& session);
  // A broker's request to a client that has disconnected.
  void on_broker_request(const UpstreamSession& session, const remoting::Request& request);

 private:
  struct Lingering {
    std::shared_ptr<ClientDrain> client;
    Clock::time_point until;
  };
  bool lingers() const { return linger_.count() > 0; }
  Clock::time_point deadline() const { return began_ + (lingers() ? kLongPatience : kPatience); }
  void reject(ActiveRequest& request);
  bool waits_for_heartbeat(const ClientDrain& client) const;
  void tick();
  void advance(ClientDrain& client, bool is_late) const;

  const BrokerPool& pool_;
  RequestRecorder& recorder_;
  net::Alarm alarm_;
  bool has_begun_ = false;
  std::chrono::milliseconds linger_{0};
  Clock::time_point began_, last_disconnect_;
  std::function<void()> done_;
  std::map<std::uint64_t, std::shared_ptr<ClientDrain>> connected_;  // Both by client connection ID.
  std::map<std::uint64_t, Lingering> lingering_;
};

}  // namespace gantry::proxy

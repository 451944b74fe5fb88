// Keeps one client registered with its brokers: broadcasts its heartbeats, and replays the last one on new connections.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/clock.h"
#include "proxy/upstream/broker_pool.h"
#include "proxy/upstream/introduction.h"
#include "proxy/upstream/pending_replies.h"
#include "remoting/server.h"

namespace gantry::proxy {

// A member of its session.
class Registration {
 public:
  Registration(UpstreamSession& session, BrokerPool& pool)
      : session_(session), clusters_(pool.clusters), introduction_(pool.heartbeat_bytes) {}

  // The last heartbeat, and where the client's groups are registered.
  const Introduction& introduction() const { return introduction_; }
  void add_topic(std::string_view topic) { introduction_.uses(topic); }
  // Track request-reply messaging. Each takes the message's encoded properties.
  void on_request_message(std::string_view properties);
  void on_reply_message(std::string_view properties) { replies_.on_reply(properties); }
  bool expects_replies() const { return expects_replies_; }
  bool waits_for_replies() { return replies_.is_waiting(net::steady_now_ms()); }

  // A client repeats each heartbeat once per broker, and all copies arrive here. Returns true for a copy, which gets
  // the same response as the original.
  bool reply_if_duplicate(remoting::Request& request);
  // Sends a heartbeat to `addresses` and to every connected broker, and responds after the first success. `is_full`
  // is false for a heartbeat that only says that the subscriptions are unchanged.
  void heartbeat(const std::vector<std::string>& addresses, Meetings meetings, Homes homes, remoting::Request request,
                 std::chrono::milliseconds timeout, bool is_full);
  // Sends UNREGISTER_CLIENT to every connected broker, and responds after all of them.
  void unregister(remoting::Request request, std::chrono::milliseconds timeout);
  // Unregisters the client's producer groups on its behalf, then calls `done`. Skips clients that sign their requests.
  void unregister_producers(std::function<void()> done);

  void replay(const std::string& address, remoting::Peer& broker) const;
  void cancel_broadcast() { broadcast_.reset(); }

 private:
  using Clock = std::chrono::steady_clock;
  struct Broadcast {
    void on_result(Result<wire::Command>&& result);
    void respond(wire::Command result);

    std::size_t digest = 0;  // Of the request. A collision affects only this client.
    Clock::time_point started_at = Clock::now();
    std::size_t remaining = 0;
    bool waits_for_all = false, has_failed = false;
    std::optional<wire::Command> response;
    std::vector<remoting::Reply> waiters;
  };

  bool should_register_again();
  void broadcast(remoting::Request request, std::chrono::milliseconds timeout);
  // The heartbeat without the groups that have no topic in this broker's cluster. Empty if nothing remains.
  std::optional<wire::Command> heartbeat_for(const std::string& address, const wire::Command& heartbeat) const;

  UpstreamSession& session_;
  const Clusters& clusters_;
  Introduction introduction_;
  std::shared_ptr<Broadcast> broadcast_;  // The latest one.
  const Clock::time_point connected_at_ = Clock::now();
  bool expects_replies_ = false;
  PendingReplies replies_;
};

}  // namespace gantry::proxy

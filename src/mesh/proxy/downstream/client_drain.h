// The steps that move one client off a stopping proxy. It exists from the start of the drain until the client's broker
// connections close. Draining decides when each step happens.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "proxy/filters/filter_chain.h"
#include "proxy/upstream/upstream_session.h"

namespace gantry::proxy {

inline constexpr std::string_view kStoppingRemark = "this proxy is stopping: connect again";

class ClientDrain : public std::enable_shared_from_this<ClientDrain> {
 public:
  using Clock = std::chrono::steady_clock;

  ClientDrain(std::shared_ptr<UpstreamSession> session, std::shared_ptr<FilterChain> filters)
      : session_(std::move(session)), filters_(std::move(filters)) {}
  ~ClientDrain() { session_->on_idle(nullptr); }
  ClientDrain(const ClientDrain&) = delete;
  ClientDrain& operator=(const ClientDrain&) = delete;

  UpstreamSession& session() const { return *session_; }
  void record_activity() { last_activity_ = Clock::now(); }
  Clock::time_point last_activity() const { return last_activity_; }

  // Step 0, for a consumer that is served by POP: let it finish its messages. Call this about every 100 ms.
  void continue_hand_over(bool is_out_of_time);
  bool is_handing_over() const { return is_handing_over_; }
  // Since when such a consumer has been idle, and waits to be moved.
  std::optional<Clock::time_point> handed_over_at() const { return handed_over_at_; }

  // Step 1, for clients that support it: respond with GO_AWAY.
  bool supports_go_away() const;
  void send_go_away(remoting::Reply reply);
  // GO_AWAY is delayed until pending replies have arrived and the producers have left their brokers. Call
  // continue_go_away() about every 100 ms meanwhile.
  bool is_go_away_delayed() const { return !delayed_.empty(); }
  void continue_go_away();
  // Whether the request must wait for a delayed GO_AWAY, after which the client repeats it at the next proxy.
  bool holds_back(const wire::Command& request) const;
  std::optional<Clock::time_point> go_away_sent_at() const { return go_away_sent_at_; }

  // Step 2: close the client's connection.
  void close_after_next_response();
  void close_when_idle();
  void close_now();

  // Step 3, after the client has disconnected: keep its group memberships until it is back through another proxy.
  bool can_keep_membership() const;
  // Closes each broker connection where the client has registered again, because it would count twice.
  void release_duplicate_memberships();
  void on_broker_request(const remoting::Request& request);

 private:
  const Introduction& introduction() const { return session_->registration().introduction(); }
  void disconnect_signed_producer();
  void finish_go_away();

  const std::shared_ptr<UpstreamSession> session_;
  const std::shared_ptr<FilterChain> filters_;
  std::vector<remoting::Reply> delayed_;
  Clock::time_point last_activity_, delayed_since_;
  std::optional<Clock::time_point> go_away_sent_at_, handed_over_at_;
  bool is_handing_over_ = false;
  bool is_leaving_brokers_ = false;
  bool closed_by_proxy_ = false;
};

}  // namespace gantry::proxy

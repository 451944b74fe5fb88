// With --failover-hold, sends wait while their replica set changes its master. Runs on the proxy's thread.
//
// A change begins when the set refuses a send, or is listed without a master. From then on all its sends are held, and
// the oldest is repeated until it is stored. The others then follow in order. Only a send that was certainly not stored
// is repeated. One whose deadline has passed is sent a last time, and gets what it would have got without the hold.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "net/alarm.h"
#include "net/log_limit.h"
#include "proxy/router/router_context.h"

namespace gantry::proxy {

class FailoverHold {
 public:
  using Clock = std::chrono::steady_clock;
  using Route = std::function<void(ActiveRequest&&)>;

  static constexpr std::chrono::milliseconds kRepeatInterval{50};
  // An overloaded master refuses sends too, so discovery must confirm the change. A control plane polls every second.
  static constexpr std::chrono::milliseconds kConfirmedWithin{1'200};
  // A set that takes longer has an outage, and its producers should use other sets without delay.
  static constexpr std::chrono::seconds kChangeTimeMax{10};
  // After an overload or an outage, nothing is held until the set has refused no send for this long.
  static constexpr std::chrono::seconds kExemptFor{10};

  FailoverHold(const RouterContext& context, Route route)
      : context_(context), route_(std::move(route)), alarm_(context.io, [this] { check_changes(); }) {}

  void send(ActiveRequest&& request);

 private:
  struct Send {
    ActiveRequest request;  // Each attempt gets a copy.
    UpstreamSession::BusyGuard busy;
    Clock::time_point arrived = Clock::now();
    Clock::time_point attempted{};  // The start of its latest attempt.
    std::string held_for{};         // the replica set; empty if it has not been held
    bool has_expired = false;
  };
  using SendPtr = std::shared_ptr<Send>;

  struct Change {
    Clock::time_point began;
    std::string former_master;
    std::string repeating_to{};  // the address at which the oldest send is in flight
    bool is_confirmed = false;
  };

  std::string set_of(const ActiveRequest& request) const;
  std::string master_of(const std::string& set) const;
  bool may_hold(const std::string& set);
  void hold(const SendPtr& send, const std::string& set);
  void attempt(const SendPtr& send);
  void on_response(const SendPtr& send, wire::Command&& response);
  void confirm(const std::string& set, Change& change) const;
  void check_changes();
  void check(const std::string& set);
  void end(const std::string& set, bool exempts);

  const RouterContext context_;
  const Route route_;
  std::map<std::string, Change> changes_;
  std::map<std::string, Clock::time_point> exempt_until_;
  net::LogLimit log_limit_;
  net::Alarm alarm_;
};

}  // namespace gantry::proxy

// Polls the other controllers for the broker heartbeats they receive, so that a broker needs to reach only one of them.
//
// Every node polls, not just the leader: a new leader then starts with a full picture, and all dashboards agree.
// Polling instead of pushing means that only the addresses of group members can vouch for a broker.
// Runs on the service thread and has no socket or clock of its own.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "controller/elections/replica.h"
#include "controller/heartbeats/heartbeat_report.h"

namespace gantry::controller {

class HeartbeatRelay {
 public:
  static constexpr MonotonicMs kPollIntervalMs = 200;

  using Done = std::function<void(const Result<std::string>& report)>;
  // Sends an encoded query to `peer`. Must call `done` exactly once, with the encoded report or an error.
  using Fetch = std::function<void(const raft::Member& peer, std::string query, Done done)>;

  // `replica` must outlive the relay.
  HeartbeatRelay(Replica& replica, raft::NodeId self, Fetch fetch, MonotonicMs interval_ms = kPollIntervalMs);

  // Starts the polls that are due, with at most one in flight per peer.
  void tick();

  // The heartbeats that peers received before this time have been merged. A peer that is known to be down, or that
  // serves no reports, does not count.
  MonotonicMs complete_until() const;

 private:
  struct Poll {
    HeartbeatQuery query;
    std::uint64_t first_page_revision = 0;
    MonotonicMs first_page_sent = 0;
    MonotonicMs complete_until = 0;
    MonotonicMs due = 0;
    bool in_flight = false;
    bool reporting = false;  // Its latest response was a report.
  };

  void on_response(raft::NodeId peer, Poll& poll, MonotonicMs sent, const Result<std::string>& body);

  Replica& replica_;
  raft::NodeId self_;
  Fetch fetch_;
  MonotonicMs interval_ms_;
  std::map<raft::NodeId, std::shared_ptr<Poll>> polls_;  // Callbacks hold weak references.
};

}  // namespace gantry::controller

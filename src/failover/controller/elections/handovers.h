// Carries each change of master through to the brokers, in the order that lets them resume soonest:
//
// 1. demote: the old master is notified (NOTIFY_BROKER_ROLE_CHANGED). It stops taking sends and drops its slaves.
// 2. promote: the new master is notified.
// 3. route: the name servers are polled until they name it, because a notified slave asks them for its master.
// 4. replicate: each slave is notified and given the master's replication address (EXCHANGE_BROKER_HA_INFO). A slave
//    that misses it asks the name servers again only after 30 s.
//
// Every step has a time limit, after which the next one begins. Brokers ignore repeated requests, so a new leader
// simply starts again for every set that is not in sync. Runs on the service thread, with no socket or clock of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "controller/elections/replica.h"
#include "wire/command.h"

namespace gantry::controller {

class Handovers {
 public:
  static constexpr MonotonicMs kGiveUpAfterMs = 120'000;  // Brokers then rely on their own polling.
  static constexpr MonotonicMs kHoldMaxMs = 2'000;        // Brokers wait 3 s for a response.

  using Done = std::function<void(const Result<wire::Command>&)>;
  // Must call `done` at most once, and not from within the call.
  using Call =
      std::function<void(const std::string& address, wire::Command request, MonotonicMs timeout_ms, Done done)>;
  using Reader = std::move_only_function<void(bool in_turn)>;

  enum class Step { demote, promote, route, replicate };
  struct Progress {
    Step step = Step::demote;
    std::map<std::int64_t, std::string> problems;  // The latest failed request, by broker id.
  };

  // `replica` must outlive this object.
  Handovers(const Replica& replica, Call call) : replica_(replica), call_(std::move(call)) {}

  // The set's master changed. Replaces a handover of that set that is in progress.
  void begin(const replication::ReplicaSet& set);
  // Resumes handovers when this node has become the leader, and drops them when it no longer is or `enabled` is false.
  void tick(bool enabled);

  // Whether a broker's poll for its master should wait. It would change its role out of turn, and from RocketMQ 5.4.0
  // on the old master would then acknowledge its pending sends alone.
  bool holds(std::string_view broker_name, std::int64_t broker_id) const;
  // Calls `reader` once the slaves are being notified, or else out of turn after kHoldMaxMs. Requires holds().
  void hold(std::string_view broker_name, Reader reader);

  // Empty if the latest handover is complete or was given up.
  std::optional<Progress> progress(std::string_view broker_name) const;

 private:
  struct Handover;
  using Answered = std::function<void(Handover&, const Result<wire::Command>&)>;

  // Returns false when the handover has ended.
  bool advance(Handover& handover);
  void enter(Handover& handover, Step step, MonotonicMs delay_ms);
  void demote(Handover& handover, const replication::ReplicaSet& set);
  void promote(Handover& handover, const replication::ReplicaSet& set);
  void await_route(Handover& handover, const replication::ReplicaSet& set);
  bool replicate(Handover& handover, const replication::ReplicaSet& set);
  void instruct(Handover& handover, const replication::ReplicaSet& set, std::int64_t broker_id);
  void notify(Handover& handover, const replication::ReplicaSet& set, std::int64_t broker_id, MonotonicMs timeout_ms,
              Answered then);
  void ask_broker(Handover& handover, const replication::ReplicaSet& set, std::int64_t broker_id, wire::Command request,
                  MonotonicMs timeout_ms, Answered then);
  // `then` is called only while the handover is still the current one of its set.
  void ask(Handover& handover, const std::string& address, wire::Command request, MonotonicMs timeout_ms,
           Answered then);
  bool alive(const replication::ReplicaSet& set, std::int64_t broker_id) const;
  static void release_readers(Handover& handover, bool in_turn);

  const Replica& replica_;
  Call call_;
  std::map<std::string, std::shared_ptr<Handover>, std::less<>> handovers_;
  raft::Term resumed_in_ = 0;
  net::LogLimit refusal_log_{std::chrono::minutes(1)};
};

std::string_view to_string(Handovers::Step step);

}  // namespace gantry::controller

// Moves mastership from a working master to a designated successor without losing what the master holds:
//
// 1. inspect: the master is asked for the end of its log. If the leader cannot read it, the successor is elected at
//    once, with a warning.
// 2. prepare: the successor's metadata is made equal to the master's. Its queues must match, and it must keep up
//    with the log. The master still serves, and a switch that fails here changes no role.
// 3. stop: an epoch without a master is committed, and the master is notified that it is a slave. The step ends when
//    it is seen in that role, because its response can take a minute (BrokerSettings::blocked).
// 4. drain: the successor fetches the rest of the log from the stopped master. Its own copying of metadata is then
//    stopped, and the metadata is copied again.
// 5. elect: the successor is elected, and is not left alone in the sync-state set (kept_replicas.h). Handovers does
//    the rest.
//
// The epoch of step 3 is the replicated record of the intent. Whenever no switch is in progress for it, as after a
// timeout or a change of leader, the ordinary election ends the stop (succession.h). No setting of a broker is
// changed, and the log has no new kind of entry. Runs on the service thread, with no socket or clock of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "controller/elections/replica.h"
#include "controller/metadata/metadata_transfer.h"

namespace gantry::controller {

class PlannedSwitches {
 public:
  static constexpr MonotonicMs kInspectMaxMs = 10'000;  // A master that is unresponsive for longer is replaced.
  // These two limit the retries. A copy or a comparison runs for as long as the brokers respond.
  static constexpr MonotonicMs kPrepareMaxMs = 35'000;  // Two of the successor's own copies fit in.
  static constexpr MonotonicMs kCompareMaxMs = 30'000;  // For the queues and the log.
  static constexpr MonotonicMs kSlaveCopyMs = 15'000;   // A slave copies its master's metadata about every 12 s.
  static constexpr MonotonicMs kStopMaxMs = 10'000;     // A slave that reconnects is silent for 5 s.
  // A send that was queued before the stop is still stored and acknowledged. Brokers reject those that waited 200 ms.
  static constexpr MonotonicMs kQuietMs = 250;
  static constexpr MonotonicMs kResponseMs = 100'000;  // A client that has waited this long asks again: see await().

  enum class Refusal : std::uint8_t { none, known_loss, possible_loss };

  struct Request {
    std::string cluster_name;  // May be empty.
    std::string broker_name;
    std::int64_t successor = 0;
    // Waits for the successor's own copy of what no request can write. Without it, more messages are delivered twice.
    bool patient = false;
    // If the successor is unfit (fitness.h), these take its place in turn.
    std::vector<std::int64_t> alternatives{};
    // What ends the switch before it changes a role. Whatever is accepted gives a warning.
    Refusal refuses = Refusal::known_loss;
  };
  struct Switched {
    replication::Outcome outcome;  // Its verdict is elect_master_failed if the switch was given up.
    std::vector<std::string> warnings{};
    std::vector<std::string> losses{};  // The reasons, if `Request::refuses` has ended the switch.
  };
  // Errors: unavailable if no role was changed, and timeout if the outcome is unknown.
  using Done = std::move_only_function<void(const Result<Switched>&)>;

  // `replica` must outlive this object.
  PlannedSwitches(Replica& replica, BrokerCall call) : replica_(replica), call_(std::move(call)) {}

  // At most one switch of a set is in progress. A request that would replace no working master is an ordinary election.
  void begin(Request request, Done done);
  // Takes over the wait for the set's switch, or gets its result for kSlaveCopyMs after it has ended.
  void await(std::string_view broker_name, Done done);
  bool in_progress(std::string_view broker_name) const;
  // Ends all switches when this node no longer leads. If `enabled` is false, the leader may not notify brokers, and
  // every request is an ordinary election.
  void tick(bool enabled);

  // What the master held that was stopped or lost in a switch, while its successor is being elected. Otherwise null.
  MetadataPtr inheritance(std::string_view broker_name) const;

 private:
  class Switch;

  Replica& replica_;
  BrokerCall call_;
  bool enabled_ = true;
  std::map<std::string, std::shared_ptr<Switch>, std::less<>> switches_;
};

}  // namespace gantry::controller

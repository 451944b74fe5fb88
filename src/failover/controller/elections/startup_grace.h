// Keeps a master that cannot have reached a restarted controller yet. A new pod has a new address, and a broker's JVM
// caches the old one for 30 s. A rollout can replace all controllers in less time, and then none hears the brokers.
//
// So a leader that has only just started presumes such a master alive, and asks it directly. The presumption ends when
// the master does not respond although one of its slaves does. Runs on the service thread, with no socket or clock of
// its own.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "controller/elections/replica.h"
#include "controller/metadata/broker_call.h"

namespace gantry::controller {

class StartupGrace {
 public:
  // Both count from the start of the process.
  static constexpr MonotonicMs kUnreachableMs = 40'000;  // For a set of which the leader reaches no broker.
  // For a master that responds. With fetchControllerAddrByDnsLookup, it looks the controllers up every two minutes.
  static constexpr MonotonicMs kRespondingMs = 150'000;
  static constexpr std::size_t kSetsAtOnce = 128;  // Others are presumed alive while they wait for their turn.

  // `replica` must outlive this object, and `call` must not respond after it is destroyed.
  StartupGrace(Replica& replica, BrokerCall call)
      : replica_(replica), call_(std::move(call)), started_(replica.now()) {}

  void tick();

 private:
  enum class Reach : std::uint8_t { nobody, master, only_slaves };
  struct Unheard {
    std::int32_t master_epoch = 0;
    Reach reach = Reach::nobody;
    bool in_flight = false;
  };

  void visit(const replication::ReplicaSet& set);
  // Asks the brokers in order, until one responds. A response from the first means `reach`.
  void ask_in_turn(const std::string& set, std::int32_t master_epoch, std::vector<std::string> addresses, Reach reach);

  Replica& replica_;
  BrokerCall call_;
  MonotonicMs started_;
  std::string last_set_;
  MonotonicMs pass_began_ = 0;
  std::size_t in_flight_ = 0;
  std::map<std::string, Unheard, std::less<>> unheard_;  // By set.
};

}  // namespace gantry::controller

// Asks brokers for two things that their heartbeats do not say. Runs on the service thread, with no socket or clock of
// its own.
//
// - Whether a live broker outside the sync-state set is an async learner. Every node asks, for its own metrics.
// - Whether a master or a candidate is shutting down. It leaves the name servers and closes its port at once, but keeps
//   its connections to the controllers for about 9 s more. Only the leader asks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controller/elections/replica.h"
#include "controller/metadata/broker_call.h"

namespace gantry::controller {

class BrokerWatch {
 public:
  static constexpr MonotonicMs kPassMs = 500;  // With many sets, a pass takes longer.
  static constexpr MonotonicMs kSettingsKeptMs = 30'000;
  static constexpr MonotonicMs kSlaveSettingsKeptMs = 600'000;  // Of an in-sync slave, for its name servers.
  // Up to 2,500 sets, a pass takes at most 5 s.
  static constexpr std::size_t kTicksPerPass = 250, kSetsPerTickMin = 2, kSetsPerTickMax = 10;

  // `replica` must outlive this object, and `call` must not respond after it is destroyed.
  BrokerWatch(Replica& replica, BrokerCall call) : replica_(replica), call_(std::move(call)) {}

  void tick();

  // Serves Replica::probe. If the broker turns out to be shutting down, the replica learns that before `done` runs.
  void probe(const std::string& broker_name, const std::string& address, Replica::Probed done);

 private:
  struct Watched {
    MonotonicMs read_at = 0;
    bool in_flight = false;
    int checks = 0;                           // Of a master, since its settings were read.
    int failures = 0;                         // Readings in a row without a response.
    std::vector<std::string> name_servers{};  // Empty unless it has responded as a broker of its set.
  };
  using Key = std::pair<std::string, std::int64_t>;  // Set and broker ID.

  // A search of a broker's name servers for its address.
  struct Search {
    wire::Command request;
    std::vector<std::string> name_servers;  // Yet to be asked.
    std::function<bool(std::string_view body)> names_it;
    std::function<void(bool has_left)> done;
    bool has_response = false;
  };

  void visit(const replication::ReplicaSet& set);
  bool needs_reading(const Watched& watched, bool is_in_sync_slave) const;
  void read_settings(const Key& key, const std::string& address);
  void check_master(const Key& key, const replication::ReplicaSet& set);
  void check_candidate(const std::string& broker_name, const std::string& address, std::function<void()> done);
  void search_name_servers(Search search);

  Replica& replica_;
  BrokerCall call_;
  std::string last_set_;
  MonotonicMs pass_began_ = 0;
  std::map<Key, Watched> watched_;  // At most one for each member.
};

}  // namespace gantry::controller

// Makes the requests that the WaitTrackers of one user's queries need. All its readers share it, so it is thread-safe.
// The calls block, but hold no lock meanwhile.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "kafka/groups/wait_tracker.h"
#include "kafka/reader/lag_reader.h"

namespace gantry::kafka {

class WaitReader {
 public:
  static constexpr std::chrono::minutes kForgetAfter{10};

  struct Reading {
    const LagQuery* query;
    GroupLag* group;
  };

  // Completes readings with LagQuery::with_waits, and notes the probes that they leave for later.
  void fill(const std::vector<Reading>& readings, Clock::time_point read_at, AdminClient& admin, RecordProber& prober,
            std::chrono::milliseconds time_limit);

  bool has_deferred_probes() const;
  // The next reading requests again whatever this does not reach.
  void run_deferred_probes(RecordProber& prober, std::chrono::milliseconds time_limit);

 private:
  using Trackers = std::vector<std::shared_ptr<WaitTracker>>;
  using SelectProbes = WaitTracker::LogEnds (WaitTracker::*)() const;

  Trackers observe(const std::vector<Reading>& readings, Clock::time_point now);
  void read_stable_ends(const Trackers& trackers, AdminClient& admin);
  bool probe(const Trackers& trackers, SelectProbes select, RecordProber& prober,
             std::chrono::milliseconds time_limit);  // false if some were not reached

  mutable std::mutex mutex_;  // also guards the trackers
  std::map<LagQuery, std::shared_ptr<WaitTracker>> trackers_;
  std::set<std::shared_ptr<WaitTracker>> with_deferred_;
  Clock::time_point sweep_at_{};
};

}  // namespace gantry::kafka

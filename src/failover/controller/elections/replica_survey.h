// The leader compares the topics and subscription groups of each master with those of its in-sync slaves, a few sets at
// a time. It reports what a slave keeps lacking, and remembers those entries for the case that the master is lost.
// Once a slave keeps lacking some, any slave of that set can drop any entry, so it remembers all of the master's.
// Runs on the service thread, with no socket or clock of its own.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "controller/elections/replica.h"
#include "controller/metadata/metadata_transfer.h"

namespace gantry::controller {

class ReplicaSurvey {
 public:
  // Between two readings of one set. It is longer than the period of a slave's own copy, so an entry that is missing in
  // both will not arrive by itself.
  static constexpr MonotonicMs kPassPauseMs = 15'000;
  static constexpr std::size_t kSetsAtOnce = 8;  // Each tick begins at most one.
  static constexpr std::size_t kSetsMax = 256;   // With missing entries. Further ones are not reported.
  // In a row, until a set's slaves are trusted again. A former master is complete only until its first copy.
  static constexpr int kCompleteReadings = 2;

  struct Lack {
    std::int64_t broker_id = 0;
    std::set<MetadataKey> keys;
  };

  // `replica` must outlive this object.
  ReplicaSurvey(const Replica& replica, BrokerCall call) : replica_(replica), call_(std::move(call)) {}

  void tick();

  // What slaves lacked in both of the last two readings under the set's present master.
  std::vector<Lack> lacks(const replication::ReplicaSet& set) const;
  // The entries of an earlier master that the set's new master may lack, or null.
  MetadataPtr inheritance(const replication::ReplicaSet& set) const;

 private:
  struct Slave {
    BrokerMetadata missing;
    std::set<MetadataKey> lasting;
  };
  struct Reading {
    std::int64_t master_id = 0;
    std::map<std::int64_t, Slave> slaves{};  // Only those that lack something.
    MetadataPtr definitions{};               // The master's, while the slaves are not trusted.
    int complete_readings = 0;
  };
  struct Visit;

  void read_next_slave(Visit& visit);
  void record(Visit& visit);
  void end_visit(const Visit& visit);

  const Replica& replica_;
  BrokerCall call_;
  std::map<std::string, std::shared_ptr<Visit>> visits_;
  std::string last_set_;
  MonotonicMs due_ = 0;
  std::map<std::string, Reading, std::less<>> readings_;
};

}  // namespace gantry::controller

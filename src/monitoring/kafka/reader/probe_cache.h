// Remembers what record probes found, and decides which are worth their fetch. Pure: time is an argument.
#pragma once

#include <map>

#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

class ProbeCache {
 public:
  static constexpr std::size_t kEntriesMax = 200'000;  // of each map; then it is cleared
  static constexpr std::chrono::seconds kKeepRecords{120};
  static constexpr std::chrono::seconds kKeepErrors{10};
  static constexpr std::chrono::seconds kQuietAfter{10};  // without a write to the partition

  // Call with each log end that was read. One that moved back means a recreated or truncated log. Returns whether
  // the partition is new.
  bool observe_end(const TopicPartition& partition, std::int64_t end, Clock::time_point now);

  // A backlog in a partition that is being written to almost surely has records, so it is probed only for its age.
  bool may_be_empty(const Position& position, std::int64_t end, Clock::time_point now) const;

  // Null when there is no result that still holds. The pointer is valid until the next change of the cache.
  const Result<NextRecord>* find(const Position& position, std::int64_t end, Clock::time_point now) const;

  void store(const NextRecords& records, Clock::time_point now);

 private:
  struct Probe {
    Result<NextRecord> record;
    Clock::time_point expires_at;
  };
  struct LogEnd {
    std::int64_t offset = 0;
    Clock::time_point quiet_at;
  };

  std::map<Position, Probe> probes_;
  std::map<TopicPartition, LogEnd> ends_;
  Clock::time_point sweep_at_{};
};

}  // namespace gantry::kafka

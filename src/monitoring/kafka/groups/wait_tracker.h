// Follows one group from reading to reading, to tell how long its records have waited with almost no fetch. Pure.
//
// Ages come from the history of end offsets, and open transactions from the last stable offset. Timestamps are needed
// only for records older than the history, and no reading waits for them. A reading does wait to learn whether a lag
// that may be only markers or aborted records is work, because a wrong guess would start replicas.
//
// Each reading calls the methods in the order of their declarations.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "kafka/groups/end_history.h"
#include "kafka/groups/group_lag.h"

namespace gantry::kafka {

class WaitTracker {
 public:
  using LogEnds = std::map<Position, std::int64_t>;  // positions to probe, each with its partition's end

  static constexpr std::chrono::seconds kStalledAfter{40};  // longer than a Streams application needs for a commit
  static constexpr std::chrono::seconds kProbeIntervalMin{10};
  static constexpr std::chrono::minutes kRetryDeniedAfter{2};
  static constexpr std::chrono::minutes kRecordMaxAge{10};  // Compaction may remove it.

  void observe(const GroupLag& group, Clock::time_point now);

  // The partitions that have had lag and no commit since the last reading, and their last stable offsets.
  std::vector<TopicPartition> standing_partitions() const;
  void set_stable_ends(const Offsets& stable_ends);

  // The probes that the reading waits for. Their results can call for a second round.
  LogEnds urgent_probes() const;
  // Takes the results for `probes`, which were requested at `at`. Those of deferred probes may come at any time.
  void store(const LogEnds& probes, const NextRecords& records, Clock::time_point at);

  // Sets ages and open transactions, and clears the lags that hold no record.
  void apply(GroupLag& group, std::int64_t now_unix_ms);

  LogEnds deferred_probes() const;

  Clock::time_point read_at() const { return read_at_; }

 private:
  struct Probe {
    std::int64_t position = 0;
    NextRecord record;
  };

  struct Partition {
    std::int64_t position = 0;
    std::int64_t end = 0;
    Clock::time_point read_at{};
    Clock::time_point standing_since{};  // at this position, with lag
    EndHistory history;
    std::optional<std::int64_t> transaction_start;  // of one that is open, while the position stands
    bool is_doubtful = false;                       // Nothing shows yet that this reading's lag holds a record.

    std::optional<Probe> probe;  // the last one that succeeded; the group may have moved on since
    std::unique_ptr<Error> probe_error;
    std::optional<Clock::time_point> probed_at;

    std::int64_t next_offset() const;  // the position, after what is known to hold no record
    bool has_lag() const { return next_offset() < end; }
    bool knows_next_record() const;
    bool is_in_open_transaction() const;
    bool was_probed_within(Clock::duration time) const;
    bool is_backing_off() const;
    void set_age(PartitionLag& lag, std::int64_t now_unix_ms) const;
  };

  bool is_waiting(const Partition& partition) const { return partition.read_at == read_at_ && partition.has_lag(); }

  std::map<TopicPartition, Partition> partitions_;
  Clock::time_point read_at_{};
  bool had_lag_ = false;      // at the last reading
  bool leaves_gaps_ = false;  // The group has had a lag without a record, so it does not commit past markers.
};

}  // namespace gantry::kafka

// A topic as a fluid: messages arrive at the load's rate, and each partition is consumed in order.
#pragma once

#include <span>

#include "scaling/delay/flow.h"
#include "workload_model/model.h"
#include "workload_model/thread_pool.h"

namespace gantry::workload_model {

struct Backlog {
  std::vector<double> lags;  // of each partition
  double age_ms = 0;         // of the oldest message
};

class TopicModel {
 public:
  // No messages arrive until add_rate() says so. Those that wait longer than `target_ms` are late.
  TopicModel(const Workload& workload, double target_ms);

  // Messages arrive at `rate` a second from `from_ms` on. Times must not decrease, or lie in the model's past.
  void add_rate(std::int64_t from_ms, double rate);

  // These six are for a model that follows a live workload.
  Backlog backlog() const;
  void set_backlog(const Backlog& backlog);  // only before the first advance() or add_rate()
  void set_capacity(double capacity) { capacity_ = capacity; }
  void set_threads(std::int32_t threads);             // of a replica; positive
  void set_shares(std::span<const double> arrivals);  // each partition's part of the arrivals, in any unit
  std::size_t forget_consumed();  // drops the rates of consumed messages, and returns how many rates are left

  // Runs until `to_ms`, which must not be after next_change_ms().
  void advance(std::int64_t to_ms, Consumers consumers);

  std::int64_t next_change_ms() const;        // of the rate or the incident, or the next commit
  bool is_shared() const { return shared_; }  // all consumers read one queue
  std::int64_t commit_interval_ms() const { return commit_interval_ms_; }
  double rate() const { return segments_[segment_].rate; }
  double lag() const { return lag_; }
  double oldest_age_ms() const { return oldest_age_ms_; }
  double worst_delay_ms() const { return worst_delay_ms_; }
  double produced() const { return produced_; }
  double all_messages() const { return segments_.back().produced_before; }  // of the whole load
  double late_messages() const { return late_messages_; }

  // What a scaler sees: the lag includes messages that are consumed but not yet committed.
  std::vector<scaling::PartitionOffsets> offsets() const;
  double lag_at_commit() const { return lag_at_commit_; }

  // What the members that have work would report now. Without a thread pool, they report nothing.
  std::vector<scaling::MemberReport> reports(std::int32_t members) const;

  // Ends the run, and returns the delay that 99 % of the messages stayed within.
  double finish_p99_delay_ms();

 private:
  struct Segment {
    std::int64_t start_ms = 0;
    double rate = 0;
    double produced_before = 0;
  };
  struct Partition {
    double share = 0;
    double correction = 0;  // keeps its count of messages continuous when the share changes
    double lag = 0;
    double age_ms = 0;
    std::size_t segment = 0;  // in which its oldest message arrived
    double committed = 0;
    double cost = 1;  // of one of its messages, as a multiple of the usual time
    bool blocked = false;
  };

  double produced_in(const Partition& partition) const { return produced_ * partition.share + partition.correction; }
  std::vector<double> started() const;
  double unfinished(std::size_t partition) const;  // the waiting messages, and those behind one in progress
  std::int64_t next_rate_change_ms() const;
  double budget_within_limit(std::size_t owners, double arrived, double budget, double limit);
  std::span<Partition> assigned_to(std::size_t owner, std::size_t owners);
  void commit();
  void consume(std::span<Partition> assigned, double arrived, double budget);
  void track_delays(Partition& partition, double consumed, double busy_share);
  void record_delay(double delay_ms, double messages);

  double capacity_;
  bool shared_;
  double shared_limit_;
  double warm_up_slowdown_;
  Incident incident_;
  std::int64_t commit_interval_ms_;
  double target_ms_;
  std::vector<Segment> segments_{Segment{}};
  std::vector<Partition> partitions_;
  std::optional<ThreadPool> pool_;
  std::vector<double> delay_histogram_;  // messages by the square root of their delay
  std::size_t segment_ = 0;
  std::int64_t now_ms_ = 0;
  double step_ms_ = 0;
  double worst_delay_ms_ = 0;
  double late_messages_ = 0;
  double lag_at_commit_ = 0;
  double produced_ = 0;
  double lag_ = 0;
  double oldest_age_ms_ = 0;
};

}  // namespace gantry::workload_model

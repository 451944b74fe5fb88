// The leader compares where the queues of each master end with where they end on its in-sync slaves. A slave that
// differs would skip or misplace messages as the master (queue_comparison.h).
//
// Such a difference appears when a broker joins or the master changes, so all topics are compared after each change of
// the sync-state set, and otherwise rarely. In between, only the topics that differed are read again. Runs on the
// service thread, with no socket or clock of its own.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "controller/elections/replica.h"
#include "controller/metadata/queue_comparison.h"

namespace gantry::controller {

class QueueSurvey {
 public:
  static constexpr MonotonicMs kSettleMs = 5'000;  // After a change, so that the requests do not slow the handover.
  static constexpr MonotonicMs kRecheckMs = 10'000;
  static constexpr MonotonicMs kRetryMs = 60'000;  // After a broker did not respond.
  static constexpr MonotonicMs kAllTopicsMs = 600'000;
  static constexpr std::size_t kSetsAtOnce = 4;

  // By the slave's address. Only what differed in two readings in a row is a difference; until then it is unknown.
  using Comparisons = std::map<std::string, QueueComparison, std::less<>>;

  // `replica` must outlive this object.
  QueueSurvey(const Replica& replica, BrokerCall call) : replica_(replica), call_(std::move(call)) {}

  void tick();

  // Valid until the next tick. They outlast the loss of the master that they were made with.
  const Comparisons& comparisons(std::string_view set) const;

 private:
  struct Watched {
    std::int32_t master_epoch = 0;
    std::int32_t sync_state_set_epoch = 0;
    MonotonicMs all_topics_at = 0;
    MonotonicMs recheck_at = 0;
    std::set<MetadataKey> suspects{};  // The topics that differed on any slave in the last reading.
    std::set<MetadataKey> absent{};    // Those that a slave had not copied yet.
    Comparisons comparisons{};
  };
  struct Visit;

  void visit_if_due(const replication::ReplicaSet& set);
  void read_topics(Visit& visit, const replication::ReplicaSet& set);
  void compare_next_slave(Visit& visit);
  void compare_log(Visit& visit, QueueComparison queues);
  void add_comparison(Visit& visit, QueueComparison queues);
  void end_visit(Visit& visit, bool is_complete);

  const Replica& replica_;
  BrokerCall call_;
  std::string last_set_;
  MonotonicMs pass_began_ = 0;
  std::map<std::string, Watched, std::less<>> watched_;   // By set.
  std::map<std::string, std::shared_ptr<Visit>> visits_;  // Only of watched sets.
};

}  // namespace gantry::controller

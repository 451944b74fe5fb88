// Measures a group's rates, commit interval and capacity from successive readings. Pure.
#pragma once

#include "init/commit_timer.h"
#include "init/group_facts.h"
#include "triggers/listener_split.h"

namespace gantry::init {

// Rates count the group's own messages per second, as in a delay target. An empty figure could not be measured.
struct Measurements {
  std::optional<std::int64_t> commit_interval_s;  // at least 1
  bool may_commit_sooner = false;                 // The readings were too far apart to show a shorter interval.
  std::optional<double> arrival_rate;
  std::optional<double> capacity;            // of one replica, while the group was saturated
  double capacity_at_least = 0;              // what one replica was seen to handle
  std::optional<double> reported_capacity;   // by the consumers' threads and handling time; an upper bound
  std::optional<double> unbatched_capacity;  // the same for a batch listener, if each call has one message
  std::optional<double> pulled_max;          // by the whole group, if the consumers pause between their pulls
  bool has_listeners = false;  // Members read different topics, and the capacities are those of the slowest.
  // The members kept up without reading GroupFacts::passed_over, as with auto.offset.reset=latest.
  bool skips_old_records = false;
};

// What the scaler assumes when no commit interval is configured.
inline std::int64_t default_commit_interval_s(const GroupFacts& facts) {
  return facts.is_connect ? 60 : facts.is_kafka ? 30 : 5;
}

class GroupWatch {
 public:
  // `replicas` stands in for members that the brokers cannot count.
  GroupWatch(GroupFacts facts, int consumers_per_replica, std::optional<std::int32_t> replicas = {})
      : facts_(std::move(facts)), consumers_per_replica_(consumers_per_replica), replicas_(replicas) {}

  // An incomplete reading is left out, with a warning. Fails if the group turns out to broadcast.
  Result<void> add(const Readings& readings, std::chrono::milliseconds at);

  // Saves memory: of readings that are closer together, only the commits are looked at.
  void set_sample_interval(std::chrono::milliseconds interval) { sample_interval_ = interval; }

  // With what has changed meanwhile: its brokers, and whether it uses POP.
  const GroupFacts& facts() const { return facts_; }
  GroupFacts take_facts() && { return std::move(facts_); }
  Measurements measurements() const;

 private:
  struct QueueEnd {
    std::int64_t offset = 0;
    std::int64_t lag = 0;
    bool is_passed_over = false;  // It is one of GroupFacts::passed_over, and still has no commit.
  };

  std::vector<QueueEnd> queue_ends(const Readings& readings) const;
  bool skips_old_records() const;
  void track_topic(const lag::LagReading& reading, std::chrono::milliseconds at);

  GroupFacts facts_;
  int consumers_per_replica_;
  std::optional<std::int32_t> replicas_;
  std::chrono::milliseconds sample_interval_{0};
  CommitTimer commits_;
  triggers::FlowSampler sampler_;
  std::vector<scaling::FlowSample> samples_;  // the caller limits their number
  std::vector<QueueEnd> first_;               // of the samples, if the group has passed over a partition
  std::vector<QueueEnd> last_;
  std::optional<double> pulled_max_;
  struct Listener {
    std::int32_t consumers_per_replica = 1;
    triggers::FlowSampler sampler{};
    std::vector<scaling::FlowSample> samples{};
  };
  triggers::ListenerSplit split_;
  std::map<std::string, Listener> listeners_;  // only if there are several
  bool has_failed_ = false;
};

}  // namespace gantry::init

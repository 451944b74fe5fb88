// A modelled workload under a real autoscaler: the triggers read the model's backlog, and KEDA's and the HPA's rules
// change its replicas. `gantry simulate` runs it on a recorded load, and observe mode on the live arrivals.
#pragma once

#include <random>

#include "scaling/delay/delay_target.h"
#include "scaling/state.h"
#include "workload_model/replica_model.h"
#include "workload_model/topic_model.h"

namespace gantry::workload_model {

// Time starts at 0. The caller alternates between decide(), when that is due, and advance().
class ScaledWorkload {
 public:
  // `topics` has one element, which all triggers read, or one for each trigger. Every replica consumes all of them.
  ScaledWorkload(Policy policy, const Workload& workload, std::vector<TopicModel> topics, std::int32_t replicas);

  bool is_due() const;  // a poll or a sync
  // Reads the triggers and scales. Returns the first topic's state, with the new replica count.
  Sample decide();
  // Runs until the next event, but not past `until_ms`, which must be in the future.
  void advance(std::int64_t until_ms);
  void start_scalers();  // They lose what they have measured, as in a restart.

  // From now on the trigger has this reading instead of the model's, as one that measures no lag must.
  void set_reading(std::size_t trigger, scaling::TriggerReading reading) { given_[trigger] = std::move(reading); }

  std::int64_t now_ms() const { return now_ms_; }
  TopicModel& topic(std::size_t trigger) { return topics_[topics_.size() == 1 ? 0 : trigger]; }
  const TopicModel& topic(std::size_t trigger) const { return topics_[topics_.size() == 1 ? 0 : trigger]; }
  ReplicaModel& replicas() { return replicas_; }
  const ReplicaModel& replicas() const { return replicas_; }
  scaling::State& state() { return state_; }  // of KEDA and the HPA
  const scaling::State& state() const { return state_; }

 private:
  bool push_activates(std::int64_t within_ms) const;
  scaling::TriggerReading read(std::size_t index, std::size_t scaler, Sample& sample);

  Policy policy_;
  Workload workload_;
  std::vector<TopicModel> topics_;
  ReplicaModel replicas_;
  scaling::State state_;
  std::vector<std::optional<scaling::TriggerReading>> given_;  // for each trigger
  std::vector<scaling::DelayTarget> targets_;                  // for each scaler replica, one for each trigger
  std::minstd_rand random_;                                    // with its default seed, so that runs repeat
  std::int64_t scalers_started_ms_ = 0;
  std::optional<std::int64_t> first_resize_ms_;  // since the scalers started
  std::int64_t now_ms_ = 0;
};

}  // namespace gantry::workload_model

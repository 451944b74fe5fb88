// Replicas that take time to start, to warm up and to leave, and a group that pauses when its members change.
#pragma once

#include <algorithm>
#include <deque>
#include <limits>

#include "workload_model/model.h"

namespace gantry::workload_model {

class ReplicaModel {
 public:
  ReplicaModel(const Workload& workload, std::int32_t replicas)
      : workload_(workload), desired_(replicas), ready_(replicas), warm_(replicas) {}

  // A scale-in removes the newest replicas first, as Kubernetes does.
  void scale(std::int32_t replicas, std::int64_t now_ms) {
    for (Change& start : starts_) start.replicas = std::min(start.replicas, replicas);
    for (Change& warm_up : warm_ups_) warm_up.replicas = std::min(warm_up.replicas, replicas);
    if (replicas > desired_) starts_.push_back({now_ms + workload_.startup_ms, replicas});
    if (replicas < ready_) {
      departures_.push_back({now_ms + workload_.linger_ms, ready_ - replicas});
      lingering_ += ready_ - replicas;
      ready_ = replicas;
    }
    desired_ = replicas;
    warm_ = std::min(warm_, replicas);
    advance(now_ms);
  }

  // For later changes of size.
  void set_costs(std::int64_t startup_ms, std::int64_t rebalance_pause_ms) {
    workload_.startup_ms = startup_ms;
    workload_.rebalance_pause_ms = rebalance_pause_ms;
  }

  void advance(std::int64_t now_ms) {
    const auto is_due = [&](const std::deque<Change>& changes) { return next_ms(changes) <= now_ms; };
    for (; is_due(starts_); starts_.pop_front()) {
      if (starts_.front().replicas == ready_) continue;
      ready_ = starts_.front().replicas;
      warm_ups_.push_back({now_ms + workload_.warm_up_ms, ready_});
      paused_until_ms_ = now_ms + workload_.rebalance_pause_ms;
    }
    for (; is_due(warm_ups_); warm_ups_.pop_front()) warm_ = warm_ups_.front().replicas;
    for (; is_due(departures_); departures_.pop_front()) {
      lingering_ -= departures_.front().replicas;
      paused_until_ms_ = now_ms + workload_.rebalance_pause_ms;
    }
  }

  std::int64_t next_change_ms(std::int64_t now_ms) const {
    return std::min({next_ms(starts_), next_ms(warm_ups_), next_ms(departures_),
                     paused_until_ms_ > now_ms ? paused_until_ms_ : kNever});
  }

  std::int64_t rebalance_pause_ms() const { return workload_.rebalance_pause_ms; }
  std::int32_t desired() const { return desired_; }
  std::int32_t ready() const { return ready_; }
  std::int32_t members() const { return ready_ + lingering_; }
  Consumers consumers(std::int64_t now_ms) const {
    return now_ms < paused_until_ms_ ? Consumers{} : Consumers{ready_, ready_ - warm_, lingering_};
  }

 private:
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  struct Change {
    std::int64_t at_ms;
    std::int32_t replicas;
  };

  static std::int64_t next_ms(const std::deque<Change>& changes) {
    return changes.empty() ? kNever : changes.front().at_ms;
  }

  Workload workload_;
  std::int32_t desired_;
  std::int32_t ready_;
  std::int32_t warm_;
  std::int32_t lingering_ = 0;
  std::deque<Change> starts_;      // the ready replicas from then on
  std::deque<Change> warm_ups_;    // the warm replicas from then on
  std::deque<Change> departures_;  // the members that leave then
  std::int64_t paused_until_ms_ = 0;
};

}  // namespace gantry::workload_model

#include "simulator/miss_causes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/words.h"
#include "scaling/delay/flow.h"

namespace gantry::simulator {

// The share of the arrivals that the busiest replica receives.
double MissCauses::busiest_share(std::int32_t replicas) const {
  if (workload_.partitions == 0) return 1.0 / replicas;
  return workload_.hot_share +
         (1 - workload_.hot_share) * scaling::most_partitions(workload_.partitions, replicas) / workload_.partitions;
}

// Until then, neither more partitions nor a higher maximum would help: the replicas that are allowed are not there yet.
bool MissCauses::is_near_largest_size(std::int32_t replicas) const {
  constexpr double kGainMin = 1.25;
  return replicas > 0 && busiest_share(replicas) < kGainMin * busiest_share(max_replicas_);
}

MissCauses::Cause MissCauses::cause_of(const Step& step) const {
  const Incident& given = workload_.incident;
  if (step.in_incident && (given.slowdown > 1 || given.partition_slowdown > 1 || given.partition_blocked))
    return incident;
  if (step.rate > workload_.shared_limit) return shared_limit;
  if (step.rate * workload_.hot_share > workload_.capacity && workload_.partitions > 0) return partition;
  if (is_near_largest_size(step.ready)) {
    if (workload_.partitions > 0 && step.rate * busiest_share(workload_.partitions) > workload_.capacity)
      return partition;
    if (step.rate * busiest_share(max_replicas_) > workload_.capacity) return maximum;
  }
  if (step.consumers.working < step.ready) return rebalance;
  if (step.consumers.lingering > 0 && workload_.partitions > 0) return lingering;
  if (step.consumers.warming > 0) return warm_up;
  return step.ready < step.desired ? startup : policy;
}

void MissCauses::add(const Step& step, double lag, double late_messages) {
  peak_rate_ = std::max(peak_rate_, step.rate);
  if (lag > lag_) lag_by_cause_[cause_of(step)] += lag - lag_;
  const double most = std::max(lag, lag_);
  for (std::size_t i = 0; i < count && most > 0; ++i) {
    late_by_cause_[i] += (late_messages - late_messages_) * lag_by_cause_[i] / most;
    lag_by_cause_[i] *= lag / most;
  }
  lag_ = lag;
  late_messages_ = late_messages;
}

MissCauses::Cause MissCauses::largest() const {
  return static_cast<Cause>(std::ranges::max_element(late_by_cause_) - late_by_cause_.begin());
}

bool MissCauses::replicas_came_late() const {
  return largest() == startup || largest() == warm_up || largest() == policy;
}

std::string MissCauses::main_cause() const {
  switch (largest()) {
    case incident:
      return workload_.incident.partition_blocked ? "a partition is blocked, so more replicas do not help"
                                                  : "the backlog builds up while messages are slow";
    case lingering: return "removed replicas keep their partitions; make them leave the group when they stop";
    case warm_up: return "the backlog builds up while new replicas warm up; raise minReplicaCount";
    case shared_limit:
      return fmt::format("the peak of {:g}/s is above the shared limit of {:g}/s, so more replicas do not help",
                         peak_rate_, workload_.shared_limit);
    case partition:
      return fmt::format(
          "one partition receives up to {:g}/s, but its replica handles {:g}/s; {} or raise the capacity",
          peak_rate_ * busiest_share(workload_.partitions), workload_.capacity,
          workload_.hot_share > 0 ? "spread the keys" : "add partitions");
    case maximum:
      return fmt::format(
          "the peak of {:g}/s needs more than the maximum of {} at {:g}/s each; raise maxReplicaCount or the capacity",
          peak_rate_, plural(max_replicas_, "replica"), workload_.capacity);
    case startup:
      return "the backlog builds up while replicas start; shorten the start-up, or raise minReplicaCount or "
             "--initial-replicas";
    case rebalance:
      return "the backlog builds up during rebalances; shorten the pause, or lengthen the scale-down window";
    default: return "the policy asks for replicas too late; lower its threshold or target, or raise minReplicaCount";
  }
}

}  // namespace gantry::simulator

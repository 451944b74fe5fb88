// The scorecards of a run. They exist only if an object has a delay target, and the first one judges those without.
#pragma once

#include <boost/json/array.hpp>

#include "up/delay_targets.h"
#include "up/group_monitor.h"
#include "up/plan.h"
#include "up/scorecard.h"
#include "up/waiting_messages.h"

namespace gantry::up {

class Scoreboard {
 public:
  // Call after each reading of `groups`. `workloads` has the scale target of each of the plan's objects.
  void update(double t_s, const Plan& plan, const std::vector<const workload::Deployment*>& workloads,
              const GroupMonitor& groups, const std::vector<DelayTarget>& targets);

  const std::map<std::size_t, Scorecard>& cards() const { return cards_; }  // by the object's index in the plan
  const std::vector<std::string>& news() const { return news_; }            // of the last update
  const std::vector<WorkloadSample>& samples() const { return samples_; }   // likewise, one for each card
  boost::json::array to_json(bool with_timelines) const;

 private:
  std::optional<std::vector<Scorecard::Queue>> read_queues(std::size_t object, const ObjectInputs& inputs,
                                                           const GroupMonitor& groups, double target_s);

  std::map<std::pair<std::size_t, std::string>, WaitingMessages> waiting_;  // by the object's index and the group
  std::map<std::size_t, Scorecard> cards_;
  std::vector<std::string> news_;
  std::vector<WorkloadSample> samples_;
};

}  // namespace gantry::up

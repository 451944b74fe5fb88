// Tells a group's waiting messages from those whose handler has started, by the same evidence as a delay target. Pure.
#pragma once

#include <optional>
#include <vector>

#include "scaling/delay/flow_estimator.h"
#include "triggers/flow_sampler.h"
#include "up/scorecard.h"

namespace gantry::up {

class WaitingMessages {
 public:
  using Readings = triggers::FlowSampler::Readings;

  // `shared_queues` is as in triggers::TriggerInfo.
  WaitingMessages(const scaling::DelayOptions& options, bool shared_queues)
      : estimator_(options), shared_queues_(shared_queues) {}

  // `readings` has the topics of one group. `now_ms` is of the steady clock, as the times of the reports are.
  // Returns nothing if an offset is unknown.
  std::optional<std::vector<Scorecard::Queue>> read(const Readings& readings, std::int64_t now_ms);

 private:
  void mark_started(const Readings& readings, std::int64_t now_ms, std::vector<Scorecard::Queue>& queues);

  triggers::FlowSampler sampler_;
  scaling::FlowEstimator estimator_;
  bool shared_queues_;
};

}  // namespace gantry::up

// Predicts what a policy would have changed for one group, by running the simulator on its recorded arrivals.
#pragma once

#include "simulator/model.h"
#include "survey/estimate.h"
#include "survey/history.h"

namespace gantry::survey {

struct Prediction {
  GroupResult result;
  Sizes sizes;  // `real` and `late` go with the result's real usage, and `predicted` with the other
  std::vector<std::string> history_notes;  // the notes that do not concern the prediction
};

// In members, under the delay target that `gantry init` would write.
GroupResult predict(const GroupHistory& history, const Assumptions& assumptions);

// In pods, under a policy with one trigger. Its target and start-up time replace the assumed ones.
Prediction predict_pods(const GroupHistory& history, Assumptions assumptions, const simulator::Policy& policy);

// The same, but with only the recorded figures.
Prediction recorded_pods(const GroupHistory& history, Assumptions assumptions, const simulator::Policy& policy);

// The sizes that stand for "no change is proven": the recorded ones, within the policy's limits.
Values within_limits(Values sizes, const scaling::ScaledObjectSpec& spec);

}  // namespace gantry::survey

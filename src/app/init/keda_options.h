// What a takeover does with each option of KEDA's `kafka` and `apache-kafka` triggers, as of KEDA 2.21. Pure.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "kube/trigger.h"

namespace gantry::init {

struct ConvertedOptions {
  kube::StringMap kept;               // they mean the same in Gantry's trigger, and `init` does not choose them
  std::vector<std::string> warnings;  // one for each change of meaning, with its consequence
};

// The option without outer spaces, as KEDA reads it. Empty if it is not set.
std::string option_of(const kube::Trigger& trigger, const std::string& name);

// Whether it has `topic` or `topicFromEnv`.
bool names_a_topic(const kube::Trigger& trigger);

// Errors: invalid_argument, if a delay target would count other records than the trigger does.
Result<ConvertedOptions> convert_keda_options(const kube::Trigger& trigger);

}  // namespace gantry::init

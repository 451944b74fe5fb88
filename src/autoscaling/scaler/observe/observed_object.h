// A ScaledObject from the scaler's configuration, as observe mode runs it. Pure.
#pragma once

#include "scaler/observe/observed_entry.h"
#include "scaler/observe/prediction.h"
#include "triggers/source.h"

namespace gantry::scaler {

struct ObservedObject {
  kube::ScaledObject object;         // with only the triggers that this scaler serves
  ObservedPolicy policy;             // of those triggers
  std::vector<std::string> skipped;  // the types of the other triggers
  std::string error;                 // If it is set, only the object's name is valid.

  // Equal for objects that give the same prediction.
  std::string fingerprint() const;
};

// One for each entry.
std::vector<ObservedObject> to_observed(const std::vector<ObservedEntry>& entries,
                                        const triggers::SourceTable& sources);

}  // namespace gantry::scaler

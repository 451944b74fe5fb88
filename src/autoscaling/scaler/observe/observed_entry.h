// What the configuration says about an observed ScaledObject.
#pragma once

#include "kube/scaled_object.h"

namespace gantry::scaler {

// An item of the list `observe`. An invalid one must not stop the scaler, which also serves other objects.
struct ObservedEntry {
  kube::ScaledObject object;
  std::string error;  // with the file and the line; empty: the schema is met
};

}  // namespace gantry::scaler

// What `gantry doctor -f` concludes from a ScaledObject's fallback. Pure.
#pragma once

#include "doctor/findings.h"
#include "kube/scaled_object.h"

namespace gantry::doctor {

void advise_on_fallback(const kube::ScaledObject& object, Findings& findings);

}  // namespace gantry::doctor

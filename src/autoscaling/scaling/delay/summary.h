// Says in one plain sentence how a group with a delay target is doing, and what its size rests on.
#pragma once

#include <string>

#include "scaling/delay/flow.h"
#include "scaling/delay/size/sizing.h"

namespace gantry::scaling {

// "12.5/s" or "1,200/s".
std::string rate_text(double rate);

// `status` must have its wait and its miss. `requested` is the replica count that was reported.
std::string summary_of(const DelayStatus& status, const Flow& flow, int32_t requested, const Sizing& sizing);

// "Gantry asks for 4 replicas because ..."
std::string request_text(const Flow& flow, int32_t requested, const Sizing& sizing);

inline constexpr const char* kDeliveryLimit =
    "the delivery of messages is the limit, as the consumers' threads are mostly idle";

}  // namespace gantry::scaling

// Further parts of the status request that `gantry group switch` sends to each proxy (queueing::kSwitchField).
#pragma once

namespace gantry::pull_via_pop {

// A property of the response on a broker's own port: the brokers of the consumer's topics, separated by line breaks.
inline constexpr char kSwitchBrokersProperty[] = "gantrySwitchBrokers";

}  // namespace gantry::pull_via_pop

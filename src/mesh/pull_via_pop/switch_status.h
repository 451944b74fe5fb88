// Further parts of the status request that `gantry group switch` sends to each proxy (queueing::kSwitchField).
#pragma once

namespace gantry::pull_via_pop {

// A field of the request: the consumer gets no messages until the next request, even while its group is being served.
inline constexpr char kSwitchHoldField[] = "gantrySwitchHold";
// A property of the response: how many messages the consumer has not committed. A proxy that omits it cannot hold.
inline constexpr char kSwitchUncommittedProperty[] = "gantrySwitchUncommitted";
// A property of the response on a broker's own port: the brokers of the consumer's topics, separated by line breaks.
inline constexpr char kSwitchBrokersProperty[] = "gantrySwitchBrokers";
// A property of the response, present if conversion gives the consumer one message of a queue at a time.
inline constexpr char kSwitchOrderlyProperty[] = "gantrySwitchOrderly";

}  // namespace gantry::pull_via_pop

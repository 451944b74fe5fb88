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
// A field of the request: the response has the consumer's ConsumerFacts, as far as they are known by then.
inline constexpr char kSwitchCheckField[] = "gantrySwitchCheck";
// A property of the response: "ordered" or "unordered", if the proxy's flags say so.
inline constexpr char kSwitchDeclaredProperty[] = "gantrySwitchDeclared";
// A property of the response: the proxy's name, if it lacks the consumer's key and therefore passes it through.
inline constexpr char kSwitchKeylessProperty[] = "gantrySwitchKeyless";

// A field of the status request that one proxy sends to another before a first conversion. The response has a property of
// this name if the consumer has no queues yet, and awaits that conversion too.
inline constexpr char kJoiningField[] = "gantryJoining";

}  // namespace gantry::pull_via_pop

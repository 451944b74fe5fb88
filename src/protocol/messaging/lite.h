// Turns the calls of lite consumers into remoting requests, and the responses to their POPs into messages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "messaging/delivery.h"
#include "wire/bodies/subscription_group.h"
#include "wire/lite.h"

namespace gantry::messaging {

Outcome<void> check_lite_topic(std::string_view name);

// The lite topics that one consumer of the group may subscribe to.
std::int32_t lite_quota_of(const wire::SubscriptionGroupConfig& group);
// Empty for an ordinary group.
std::string_view lite_parent_of(const wire::SubscriptionGroupConfig& group);
// Fails unless the group, which is called `name`, reads the lite topics of `topic`.
Outcome<void> check_lite_parent(const wire::SubscriptionGroupConfig& group, std::string_view name,
                                std::string_view topic);

// Everything but the client, the group and the topic.
Outcome<wire::LiteSubscriptionChange> subscription_change_of(const v2::SyncLiteSubscriptionRequest& request);
wire::Command subscription_request(wire::LiteSubscriptionChange change);

// As decode_popped(), for a POP_LITE_MESSAGE on the parent `topic`.
Outcome<std::vector<Popped>> decode_lite_popped(const wire::Command& response, const std::string& broker,
                                                std::string_view topic);

// Apache's 5.5.0 brokers index the dead letter of a lite topic's first message in that lite topic again, where it takes
// the place of the next message. Such a message is therefore read, and sent as a copy that names no light queue.
bool needs_own_dead_letter(const Receipt& receipt);
wire::Command view_request(const Lease& lease);
// `viewed` is the response to view_request(). Fails if it is not the message of the lease.
Outcome<wire::Command> own_dead_letter_request(const Lease& lease, const wire::Command& viewed);

}  // namespace gantry::messaging

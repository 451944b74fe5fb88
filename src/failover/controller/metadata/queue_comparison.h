// Finds the topics whose queues hold other messages on a slave than on its master.
//
// When a topic is deleted on the master, an Apache slave removes its definition and keeps its queues. If the topic is
// created again, the slave serves the deleted messages at the offsets of the new ones.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "controller/metadata/broker_call.h"
#include "controller/metadata/broker_metadata.h"

namespace gantry::controller {

inline constexpr std::string_view kStaleTopicRemedy =
    "such a topic was deleted only on the master; let its consumers finish, delete it on every replica with `gantry "
    "topic delete`, and create it again";

struct QueueComparison {
  // A queue is longer on the slave, or begins at the same offset with another message. A master can index a message
  // later than its slave, so only a topic that differs in two comparisons is stale.
  std::set<MetadataKey> differing;
  std::string unknown;  // Why some topics were not compared. Empty if all were.
};

// The topics that are not the broker's own.
std::set<MetadataKey> application_topics(const BrokerMetadata& broker, const SystemTopics& system);

// Compares the first messages of at most 20,000 queues, and the lengths of all. Fails if a broker does not respond.
// Without topics, `done` is called from within.
void compare_queues(const BrokerCall& call, const std::string& master, const std::string& slave,
                    const std::set<MetadataKey>& topics, std::function<void(const Result<QueueComparison>&)> done);

}  // namespace gantry::controller

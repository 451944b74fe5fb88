// Finds the topics whose queues hold other messages on a slave than on its master.
//
// When a topic is deleted on the master, an Apache slave removes its definition and keeps its queues. If the topic is
// created again, the slave serves the deleted messages at the offsets of the new ones.
//
// A slave builds its queues from its own log. If it started with an empty store, a queue whose messages are all older
// than that log begins again at 0, and consumers skip new messages up to their committed offset.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "controller/metadata/broker_call.h"
#include "controller/metadata/broker_metadata.h"

namespace gantry::controller {

inline constexpr std::string_view kStaleTopicRemedy =
    "such a topic was deleted only on the master, or began again there after a replaced disk; let its consumers "
    "finish, "
    "delete it on every replica with `gantry topic delete`, and create it again";
inline constexpr std::string_view kShortQueueRemedy =
    "a slave that started with an empty store does not know where idle queues end; send one message to each queue of "
    "these topics before it becomes the master";
inline constexpr std::string_view kRenumberedQueueRemedy =
    "these idle queues began again on the master; switch back to that slave before a message arrives in them, and then "
    "send one message to each";

struct QueueComparison {
  struct Ends {
    std::int64_t slave = 0;
    std::int64_t master = 0;
  };

  // A queue begins at the same offset with another message, or is longer on the slave although the master has indexed
  // that part of the log. Messages can expire between two requests, so only a topic that differs twice is stale.
  std::set<MetadataKey> differing;
  std::string unknown;  // Why some topics were not compared. Empty if all were.
  // By topic and queue ID, the queues whose last messages will never reach the slave.
  std::map<MetadataKey, Ends> short_queues{};
  // The topics in which a group has yet to read old messages that only the master has.
  std::set<MetadataKey> unread{};
  // The topics with a queue that is empty on both, and ends later on the slave. The slave is a safe master now, but it
  // will not index the queue's next messages.
  std::set<MetadataKey> renumbered{};
  // The topics that one of the two does not have, and that were not compared.
  std::set<MetadataKey> absent{};
  std::optional<std::int64_t> other_messages_at{};  // See log_comparison.h.

  std::set<MetadataKey> short_topics() const;
};

// `master` with the offsets that groups need on the slave, so that they skip no new message of its short queues.
BrokerMetadata with_offsets_for(const QueueComparison& slave, BrokerMetadata master);

// The topics that are not the broker's own.
std::set<MetadataKey> application_topics(const BrokerMetadata& broker, const SystemTopics& system);

// Compares the logs, the first messages of at most 20,000 queues, and the lengths of all. Fails if a broker does not
// respond.
void compare_queues(const BrokerCall& call, const std::string& master, const std::string& slave,
                    const std::set<MetadataKey>& topics, std::function<void(const Result<QueueComparison>&)> done);
// The same with one request for each topic and broker. It reads no messages, and leaves `unread` empty. Without
// topics, `done` is called from within.
void compare_queue_ends(const BrokerCall& call, const std::string& master, const std::string& slave,
                        const std::set<MetadataKey>& topics, std::function<void(const Result<QueueComparison>&)> done);

}  // namespace gantry::controller

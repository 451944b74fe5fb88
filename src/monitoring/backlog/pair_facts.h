// What was fetched about one topic and group, before any rule is applied. Every reader fills this in, whichever requests
// it uses, and passes it to combine().
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backlog/broker_facts.h"
#include "backlog/group_profile.h"
#include "backlog/held_by_pop.h"
#include "base/error.h"

namespace gantry::lag {

// Empty if it was not requested, which makes nothing unknown.
template <class T>
using Fact = std::optional<Result<T>>;

using ListedMembers = std::shared_ptr<const wire::ConsumerConnection>;  // Null if the broker lists none.

// In a group whose members differ, the highest value applies.
enum class MemberMode { unknown, classic, orderly_pop, shared_pop };

// What one broker contributes: all its lite topics as one queue.
struct LiteLag {
  QueueReading queue;
  Reasons unknown;
  std::string estimate;  // Why the lag is approximate, or empty.
};

// Of the messages that arrived since the previous sample.
struct FilterShare {
  double matching = 0;  // an estimate
  double all = 0;
  std::map<std::int32_t, SampledTotals> totals{};  // By queue ID.
};

struct Retries {
  std::int64_t messages = 0;
  std::optional<std::int64_t> ready;
  bool pop = false;    // The group has a POP retry topic.
  GroupRetries group;  // The part in the topic that all the group's topics share.
};

struct DelayedCounts {
  std::int64_t of_topic = 0;
  std::int64_t of_retries = 0;
};

// Whether a broker can get more messages of the topic for the group.
enum class Inflow {
  unknown,
  open,    // The topic is writable there, or retries or delayed messages are waiting.
  closed,  // Its master has shown that neither is the case.
};

struct FactsAtBroker {
  std::string name;
  std::optional<Error> failed;  // Its offsets could not be read, so the rest is ignored.
  bool is_slave = false;
  bool is_disputed = false;         // The name servers list different masters.
  bool is_behind_endpoint = false;  // It was read with the requests of a client.
  bool is_embedded = false;         // Gantry's broker, which counts the messages that POP consumers hold.
  Inflow inflow = Inflow::unknown;

  FactsByQueue queues;
  Fact<LiteLag> lite;  // It replaces the queues. An error: the group may be a lite group.
  GroupProfile profile;
  bool has_recalled_mode = false;  // Set by settle_mode().
  MemberMode member_mode = MemberMode::unknown;
  Fact<ListedMembers> members;
  Fact<Retries> retries;
  Fact<std::int64_t> dead_letters;
  Fact<DelayedCounts> delayed;
  FilterShare sample;
  std::vector<std::string> warnings;

  bool lacks_master() const {
    return is_slave || (failed && (failed->code == Errc::unavailable || failed->code == Errc::timeout));
  }
  bool is_lite() const { return lite && lite->has_value(); }
  bool has_pop_retries() const { return retries && *retries && (*retries)->pop; }
  bool knows_members() const { return members && members->has_value() && !profile.unlisted_consumers; }
  bool has_members() const { return knows_members() && **members && !(**members)->connection_set.empty(); }
};

struct PairFacts {
  std::string topic;
  std::string group;
  OffsetResetPolicy policy = OffsetResetPolicy::earliest;
  bool needs_age = true;
  bool needs_consumers = true;
  std::vector<FactsAtBroker> brokers;  // All that may hold the topic.
  std::optional<Held> held;            // From the consumers, if they were asked.

  std::optional<MessageFilter> given_filter{};  // The query's own.
  std::vector<std::string> without_topic{};     // Brokers whose masters have said that they do not hold the topic.
  std::vector<std::string> drained{};           // Brokers that are gone and hide no backlog; see drained_brokers.h.
};

}  // namespace gantry::lag

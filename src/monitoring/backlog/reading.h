// What is known of the lag of a consumer group in a topic at one moment. Every figure that could not be read is empty
// and says so in `unknown`: unknown is never zero, because who scales by these figures would scale to zero on it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "backlog/certainty.h"
#include "backlog/filter.h"
#include "backlog/reason.h"

namespace gantry::lag {

// Texts that several reasons share.
inline constexpr std::string_view kPopNotTold = "this broker does not tell them of POP groups";
inline constexpr std::string_view kBroadcasts =
    "the group broadcasts: each consumer receives every message and keeps its own offsets, so there is no lag to "
    "scale on";

// Of a queue's messages since its sampling began. Readers that miss a reading can still take differences.
struct SampledTotals {
  double matching = 0;  // the group's filter; an estimate
  double all = 0;

  bool operator==(const SampledTotals&) const = default;
};

struct QueueReading {
  std::string broker;
  std::int32_t queue_id = 0;
  std::optional<std::int64_t> broker_offset;    // of the next message to be stored
  std::optional<std::int64_t> consumer_offset;  // committed; empty also when the group has never committed here
  std::optional<std::int64_t> lag;              // messages not yet consumed
  std::optional<std::int64_t> in_flight;        // of these: fetched by consumers and not yet acknowledged
  std::optional<std::int64_t> ready;            // of these: not fetched
  std::optional<std::int64_t> oldest_age_ms;    // age of the oldest one not consumed; 0 when there is none
  bool never_committed = false;                 // lag follows the policy (arithmetic.h)
  bool persistent = false;                      // behind, and no commit for a while (commit_history.h)
  std::int64_t excluded = 0;                    // unconsumed messages that the filter excludes; not part of the lag
  std::int64_t uncommitted = 0;                 // of the lag: probably processed since the last periodic commit
  bool in_open_transaction = false;             // Kafka: read_committed consumers cannot read its oldest record yet

  SampledTotals sampled{};
  bool is_lost = false;  // only holds the place of a queue that could not be read (triggers/flow_sampler.h)
  // Of the lag: a guessed message, or Kafka's offsets before the first record. These have no age, and are never late.
  std::int64_t nominal = 0;
  // An estimate can be too high. These say how much of the lag, and whether the age, may not be real.
  std::int64_t unconfirmed = 0;
  bool is_age_unconfirmed = false;

  bool operator==(const QueueReading&) const = default;
};

// What waits at one broker in the topic that all topics of the group share.
struct GroupRetries {
  std::int64_t messages = 0;
  std::int64_t ready = 0;  // as LagReading::retry_ready; all of them where a broker does not tell

  bool operator==(const GroupRetries&) const = default;
};

struct ConsumerReports;

struct LagReading {
  std::string topic;
  std::string group;
  std::optional<std::int64_t> lag;  // sums over queues: empty as soon as one queue's is
  std::optional<std::int64_t> in_flight;
  std::optional<std::int64_t> ready;
  std::optional<std::int64_t> oldest_age_ms;  // the largest
  std::optional<std::int64_t> retry;          // messages waiting in the group's retry topics
  std::optional<std::int64_t> retry_ready;    // of these: not fetched; empty as well where a broker does not tell
  // of these, by broker: those that are in the readings of the group's other topics too
  std::map<std::string, GroupRetries> group_retries;
  std::optional<std::int64_t> dead_letter;  // messages in its dead-letter topic
  // messages that wait at the brokers for their delivery time and will then be in the topic: no part of the lag
  std::optional<std::int64_t> delayed;
  std::optional<std::int64_t> delayed_retry;  // the same for the group's retry topic: sent back, to be consumed again
  std::map<std::string, std::int64_t> group_delayed;  // of these, by broker
  std::optional<std::int64_t> consumers;              // clients connected
  bool pop = false;                                   // the group consumes by POP
  std::vector<QueueReading> queues;                   // by broker and queue id
  Reasons unknown;                                    // why something is empty, for people
  bool broadcasting = false;                          // then there is no lag
  std::optional<MessageFilter> filter{};              // the filter that was applied
  std::vector<std::string> estimates{};               // why figures are approximate; empty if they are exact
  // What an operator should know although the figures are right, such as that consumption is switched off.
  std::vector<std::string> warnings{};
  // With a filter: the share of recent messages that it accepts, from a sample. Empty if none was taken.
  // For Kafka: the share of recent offsets that hold a record. Its lag, unlike a filtered one, counts all offsets.
  std::optional<double> own_share{};
  std::optional<std::int64_t> consumer_hosts{};      // RocketMQ: the distinct addresses in the consumers' client IDs
  std::shared_ptr<const ConsumerReports> reports{};  // RocketMQ: what a sample of the consumers last reported, or null

  std::vector<Gap> gaps{};  // what makes the lag a lower bound, the most serious first
  // While a broker or partition is lost, the sums above are empty. This has those of the rest, without its queues.
  std::shared_ptr<const LagReading> known_part{};
  std::int64_t unconfirmed = 0;                    // of the lag; see QueueReading
  std::optional<std::int64_t> confirmed_age_ms{};  // only if it is less than oldest_age_ms

  bool never_committed = false;  // in any queue that has had a message
  bool has_left_topic = false;   // the group has members, and none of them consumes this topic

  // RocketMQ, read for a trigger
  std::set<std::string> subscribed_topics{};  // all that the group's members were last seen to consume
  bool may_hold_messages = false;             // omits_held_messages(), and nothing shows that the consumers are idle

  // Kafka
  bool internal = false;            // a repartition topic: a Streams application's own output
  std::int32_t task_group = 0;      // one member gets partition N of all topics with the same number
  std::int64_t idle_consumers = 0;  // of `consumers`: those without an assignment
  std::string warming_up{};         // what new members wait for, and the setting that shortens it; empty: nothing
  bool background = false;          // its records are no work for a delay target: table updates or delayed retries
  bool compacted = false;           // old offsets may hold no record
  bool mixes_tasks = false;         // the assignor balances the number of tasks, and not each sub-topology
  bool assigns_ranges = true;       // each member gets consecutive partitions, as by RocketMQ's default too
  // Members with different subscriptions, such as Spring's listeners. Empty while the assignment does not show them.
  struct Listener {
    std::int32_t number = 0;   // the same for all topics that these members read
    std::int32_t members = 0;  // that have a partition

    bool operator==(const Listener&) const = default;
  };
  std::optional<Listener> listener{};
  // These describe the whole group, as in scaling::FlowSample.
  std::optional<double> busy_share{};
  std::optional<double> pause_s{};
  std::optional<double> scale_in_pause_s{};
  std::string stall_cause{};
  bool is_rebalancing = false;
  bool is_serial = false;
  std::int32_t cooperative_poll_records = 0;
  std::optional<double> commit_speed{};
  bool busy_share_may_overcount = false;
  std::vector<std::uint64_t> member_hashes{};  // also for RocketMQ

  bool operator==(const LagReading&) const = default;

  // Without the part that is only estimated, so it is never too high.
  std::optional<std::int64_t> lag_at_least() const {
    const LagReading& known = known_part ? *known_part : *this;
    return known.lag ? std::optional(*known.lag - known.unconfirmed) : std::nullopt;
  }
  Certainty certainty() const {
    if (!lag_at_least()) return Certainty::unknown;
    return gaps.empty() ? Certainty::complete : Certainty::lower_bound;
  }
  // For output that has no place for the certainty: there, a lower bound of 0 would read as an idle group.
  std::optional<std::int64_t> shown(std::optional<std::int64_t> sum) const {
    return !gaps.empty() && sum == 0 ? std::nullopt : sum;
  }

  // Whether POP consumers may hold messages that nobody counts.
  bool omits_held_messages() const { return lag && pop && !in_flight && consumers != 0; }
};

}  // namespace gantry::lag

#include "kafka/groups/group_lag.h"

#include <absl/time/time.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "backlog/arithmetic.h"
#include "base/words.h"
#include "kafka/groups/background_topics.h"
#include "net/client_address.h"

namespace gantry::kafka {
namespace {

constexpr std::size_t kReasonsMax = 10;
constexpr std::int64_t kClockSkewMaxMs = 60'000;
constexpr std::int64_t kTimestampMinMs = 100'000'000'000;  // in 1973; a Unix time in seconds is smaller

// Adds a partition to the totals of a topic or a member. One unknown part makes the total unknown.
void add_to_totals(auto& totals, const PartitionLag& partition) {
  if (!totals.lag || !partition.lag) {
    totals.lag.reset();
  } else {
    *totals.lag += std::min(*partition.lag, std::numeric_limits<std::int64_t>::max() - *totals.lag);
  }
  if (!totals.oldest_age_ms || !partition.age_ms) {
    totals.oldest_age_ms.reset();
  } else {
    totals.oldest_age_ms = std::max(*totals.oldest_age_ms, *partition.age_ms);
  }
}

// The other partitions give a lower bound while some have no leader that responds.
void add_known_part(std::span<const PartitionLag> partitions, lag::LagReading& reading) {
  auto part = std::make_shared<lag::LagReading>();
  part->lag = part->oldest_age_ms = 0;
  part->consumers = reading.consumers;
  for (const PartitionLag& one : partitions) {
    if (!is_offline(one)) add_to_totals(*part, one);
  }
  if (!part->lag || reading.unknown.empty()) return;
  reading.gaps.push_back({lag::Gap::Kind::partition, reading.unknown.front()});
  if (!std::ranges::all_of(partitions, is_offline)) reading.known_part = std::move(part);
}

// Each distinct reason once, those for an unknown lag first.
std::vector<std::string> unknown_reasons(std::span<const PartitionLag> partitions) {
  std::map<std::pair<bool, std::string_view>, std::vector<const TopicPartition*>> affected;
  for (const PartitionLag& one : partitions) {
    if (!one.unknown.empty()) affected[{one.lag.has_value(), one.unknown}].push_back(&one.partition);
  }
  std::vector<std::string> reasons;
  for (const auto& [reason, where] : affected) {
    if (reasons.size() == kReasonsMax) break;
    const std::string others = where.size() > 1 ? " and " + plural(std::ssize(where) - 1, "other") : "";
    reasons.push_back(fmt::format("{} partition {}{}: {}", where[0]->topic, where[0]->id, others, reason.second));
  }
  return reasons;
}

}  // namespace

bool GroupLag::has_commits() const {
  return std::ranges::any_of(partitions, [](const PartitionLag& one) { return one.committed.has_value(); });
}

std::set<std::string> GroupLag::topics() const {
  std::set<std::string> names;
  for (const auto topic : by_topic()) names.insert(topic.front().partition.topic);
  return names;
}

std::vector<std::span<const PartitionLag>> GroupLag::by_topic() const {
  std::vector<std::span<const PartitionLag>> topics;
  for (auto first = partitions.begin(); first != partitions.end();) {
    const auto last = std::find_if(first, partitions.end(), [&](const PartitionLag& one) {
      return one.partition.topic != first->partition.topic;
    });
    topics.emplace_back(first, last);
    first = last;
  }
  return topics;
}

Error missing_topic_error(const std::string& topic) {
  return {Errc::not_found, fmt::format("topic {} does not exist, or this user lacks Describe permission on it", topic)};
}

void set_aside_invalid_commit(PartitionLag& partition) {
  if (!partition.log_end || partition.committed <= partition.log_end) return;
  partition.invalid_commit = std::exchange(partition.committed, std::nullopt);
  partition.never_committed = true;
  partition.policy = ResetPolicy::latest;
}

void compute_lag(PartitionLag& partition) {
  if (!partition.unknown.empty() || !partition.log_end) return;
  const std::int64_t end = *partition.log_end;
  if (partition.committed > end) {
    partition.unknown = fmt::format(
        "committed offset {} is beyond the log end {}; if the topic was recreated or truncated, reset the group's "
        "offsets",
        *partition.committed, end);
    return;
  }
  const std::int64_t from = partition.committed.value_or(partition.policy == ResetPolicy::latest ? end : 0);
  // Deleted records cannot be consumed. The start is read after the end, so it may have passed it.
  partition.lag = end - std::min(end, std::max(from, partition.log_start.value_or(0)));
  if (partition.lag == 0) partition.age_ms = 0;
}

void apply_probe(PartitionLag& partition, const Result<NextRecord>& record, std::int64_t now_unix_ms) {
  if (record && record->offset < partition.log_end)
    partition.before_record = std::max<std::int64_t>(0, record->offset - partition.position().offset);
  if (!record) {
    partition.unknown = "the age is unknown and the lag is an upper bound: " + record.error().message;
  } else if (record->offset >= partition.log_end) {
    partition.lag = 0;
    partition.age_ms = 0;
  } else if (!record->timestamp_ms) {
    partition.unknown = "the age is unknown: no timestamp was found for the oldest record";
  } else {
    partition.open_transaction = record->kind == NextRecord::Kind::in_open_transaction;
    if (*record->timestamp_ms < kTimestampMinMs) {
      partition.unknown = "the age is unknown: the oldest record's timestamp is before 1974; is it in seconds?";
    } else if (*record->timestamp_ms > now_unix_ms + kClockSkewMaxMs) {
      partition.unknown = "the age is unknown: the oldest record's timestamp is in the future; check the clocks";
    } else {
      partition.age_ms = std::max<std::int64_t>(0, now_unix_ms - *record->timestamp_ms);
    }
  }
}

TaskGroups task_groups_of(const GroupLag& group) {
  TaskGroups numbers = group.streams.subtopology_of.empty() ? group.assigned_together : group.streams.subtopology_of;
  std::set<std::int32_t> taken;
  for (const auto& [topic, number] : numbers) taken.insert(number);
  std::int32_t next = 0;
  for (const auto partitions : group.by_topic()) {
    while (taken.contains(next)) ++next;
    if (numbers.try_emplace(partitions.front().partition.topic, next).second) ++next;
  }
  return numbers;
}

std::string what_group_awaits(const GroupLag& group, std::int64_t restoring) {
  if (const auto at_ms = group.streams.probing_rebalance_at_ms) {
    return fmt::format(
        "new members are warming up their state, and get up to max.warmup.replicas tasks at the probing rebalance at "
        "{} UTC; lower probing.rebalance.interval.ms or raise acceptable.recovery.lag to shorten this",
        absl::FormatTime("%H:%M:%S", absl::FromUnixMillis(*at_ms), absl::UTCTimeZone()));
  }
  if (restoring == 0) return {};
  return fmt::format(
      "the tasks of {} have not committed while others keep up, so they seem to be restoring their state; set "
      "num.standby.replicas=1 or keep the state in a StatefulSet to shorten this",
      plural(restoring, "partition"));
}

std::int32_t cooperative_poll_records(const GroupLag& group) {
  constexpr std::int32_t kStreamsPollRecords = 1'000, kConsumerPollRecords = 500;
  if (!group.description) return 0;
  if (stream_threads_of(group.description->members)) return kStreamsPollRecords;
  // These are the default client IDs of librdkafka and franz-go, which rebalance in the background.
  const auto may_be_java = [](const GroupMember& one) { return one.client_id != "rdkafka" && one.client_id != "kgo"; };
  const bool is_cooperative = group.description->assignor == "cooperative-sticky";
  return is_cooperative && std::ranges::any_of(group.description->members, may_be_java) ? kConsumerPollRecords : 0;
}

lag::LagReading to_reading(const GroupLag& group, std::span<const PartitionLag> partitions) {
  lag::LagReading reading;
  reading.group = group.group;
  reading.lag = reading.oldest_age_ms = 0;
  if (group.description) reading.consumers = std::ssize(group.description->members);
  reading.queues.reserve(partitions.size());
  std::string_view topic;
  for (const PartitionLag& one : partitions) {
    if (one.partition.topic != topic) reading.topic += (topic.empty() ? "" : ",") + one.partition.topic;
    topic = one.partition.topic;
    lag::QueueReading& queue = reading.queues.emplace_back();
    queue.broker = std::to_string(one.leader);
    queue.queue_id = one.partition.id;
    queue.broker_offset = one.log_end;
    queue.consumer_offset = one.committed;
    queue.lag = one.lag;
    queue.nominal = one.before_record;
    queue.oldest_age_ms = one.age_ms;
    queue.never_committed = one.never_committed;
    queue.in_open_transaction = one.open_transaction;
    add_to_totals(reading, one);
  }
  reading.never_committed = lag::has_never_committed(reading.queues);
  std::ranges::move(unknown_reasons(partitions), std::back_inserter(reading.unknown));
  if (!reading.lag) add_known_part(partitions, reading);
  return reading;
}

std::vector<lag::LagReading> to_topic_readings(const GroupLag& group, std::int64_t restoring,
                                               const std::optional<std::set<std::string>>& background) {
  const std::set<std::string> left_out = background_topics_of(group, background);
  const auto members = count_main_members(group, background ? left_out : std::set<std::string>());
  const std::string warming_up = what_group_awaits(group, restoring);
  const TaskGroups task_groups = task_groups_of(group);
  const std::int32_t poll_records = cooperative_poll_records(group);
  const auto listeners =
      group.description && !group.is_streams ? listeners_by_assignment(*group.description) : std::vector<Listener>();
  std::vector<lag::LagReading> readings;
  for (const auto partitions : group.by_topic()) {
    lag::LagReading& reading = readings.emplace_back(to_reading(group, partitions));
    reading.internal = is_repartition_topic(reading.topic, group.group);
    reading.task_group = task_groups.at(reading.topic);
    reading.consumers = members ? std::optional(members->all) : std::nullopt;
    reading.idle_consumers = members ? members->idle : 0;
    reading.warming_up = warming_up;
    reading.is_serial = true;
    reading.cooperative_poll_records = poll_records;
    if (group.record_shares.contains(reading.topic)) reading.own_share = group.record_shares.at(reading.topic);
    reading.assigns_ranges = group.description && group.description->assignor == "range";
    const auto listener =
        std::ranges::find_if(listeners, [&](const auto& one) { return one.topics.contains(reading.topic); });
    if (listener != listeners.end())
      reading.listener = {static_cast<std::int32_t>(listener - listeners.begin()), listener->members};
    reading.background = left_out.contains(reading.topic);
    reading.compacted = group.is_compacted.contains(reading.topic) && group.is_compacted.at(reading.topic);
    // Only a Streams group of KIP-1071 has commits but no description.
    reading.mixes_tasks = group.is_streams && !group.description && group.description.error().code == Errc::not_found;
  }
  return readings;
}

Result<lag::HeldLag> lag_per_member(const GroupLag& group) {
  if (!group.description)
    return fail(Errc::unavailable, "members of group {}: {}", group.group, group.description.error().message);
  if (group.description->rebalancing) return fail(Errc::unavailable, "group {} is rebalancing", group.group);
  lag::HeldLag held;
  std::map<TopicPartition, std::size_t> owners;
  for (const GroupMember& member : group.description->members) {
    for (const TopicPartition& partition : member.assignment) owners[partition] = held.clients.size();
    lag::ClientLag& client = held.clients.emplace_back();
    client.client_id = member.client_id;
    client.addresses = {net::address_of_remote("[" + member.host + "]")};  // shortens Java's spelling of IPv6
    client.lag = client.oldest_age_ms = 0;
  }
  held.waiting_without_client = 0;
  for (const PartitionLag& one : group.partitions) {
    const auto owner = owners.find(one.partition);
    if (owner == owners.end()) {
      ++held.queues_without_client;
      if (one.lag != 0) ++*held.waiting_without_client;
      continue;
    }
    lag::ClientLag& client = held.clients[owner->second];
    ++client.queues;
    add_to_totals(client, one);
    if (!one.unknown.empty()) client.unknown = one.unknown;
  }
  return held;
}

}  // namespace gantry::kafka

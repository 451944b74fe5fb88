#include "doctor/kafka_advice.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/words.h"
#include "kafka/reader/streams_state.h"

namespace gantry::doctor {
namespace {

using kafka::PartitionLag;

struct PartitionCheck {
  const char* name;
  bool (*applies)(const PartitionLag&);
  const char* found;
  const char* advice;
};

constexpr std::array<PartitionCheck, 4> kPartitionChecks{{
    {"missing commits", [](const PartitionLag& p) { return p.never_committed && p.log_end > p.log_start.value_or(0); },
     "records but no committed offset",
     "check the group's name, and set offsetResetPolicy to the consumers' auto.offset.reset (Kafka Streams: earliest)"},
    {"retention", [](const PartitionLag& p) { return p.committed && p.committed < p.log_start; },
     "a committed offset below the log start",
     "records were deleted before they were consumed; raise retention.ms or scale out sooner"},
    {"transaction markers",
     [](const PartitionLag& p) {
       return p.lag == 0 && p.committed && p.committed < p.log_end && p.log_start < p.log_end;
     },
     "an offset difference but no record to consume",
     "Gantry counts 0 here; a scaler that only subtracts offsets never scales this group to zero"},
    {"open transactions", [](const PartitionLag& p) { return p.open_transaction; },
     "a backlog that starts in an open transaction",
     "more read_committed consumers do not help; if it lasts, run kafka-transactions.sh find-hanging"},
}};

void advise_on_skew(std::span<const PartitionLag> topic, std::int64_t total, Findings& findings) {
  constexpr std::int64_t kSignificantLag = 1'000;
  const PartitionLag& largest = *std::ranges::max_element(topic, {}, &PartitionLag::lag);
  if (topic.size() == 1) {
    findings.add(Findings::State::warning, "partitions", largest.partition.topic + " has one partition",
                 "only one consumer can read it; add partitions before autoscaling");
  } else if (total >= kSignificantLag && largest.lag > total / 5 * 4) {
    findings.add(Findings::State::warning, "skew",
                 fmt::format("{} partition {} has {} of {} waiting records", largest.partition.topic,
                             largest.partition.id, grouped(*largest.lag), grouped(total)),
                 "one consumer must work this off alone; check the keys, and consider limitToPartitionsWithLag");
  }
}

// A running group that keeps up reaches the end of some partition, and leaves no single record waiting for long.
void advise_on_low_commits(const kafka::GroupLag& group, Findings& findings) {
  constexpr std::int64_t kOverdueMs = 10'000;
  if (!group.description || group.description->members.empty()) return;
  std::int64_t committed = 0, one_short = 0;
  bool is_overdue = false;
  for (const PartitionLag& one : group.partitions) {
    if (!one.committed || one.log_end == 0) continue;
    if (one.committed == one.log_end) return;
    ++committed;
    one_short += one.lag == 1 ? 1 : 0;
    is_overdue = is_overdue || (one.lag == 1 && one.age_ms > kOverdueMs);
  }
  if (!is_overdue || 2 * one_short <= committed) return;
  findings.add(Findings::State::warning, "commits one too low",
               fmt::format("{} with a lag of exactly 1, and none at its end", plural(one_short, "partition")),
               std::string(kafka::kLowCommitAdvice));
}

}  // namespace

void advise_on_kafka_replication(const kafka::ClusterMetadata& metadata, Findings& findings) {
  std::int64_t offline = 0;
  std::int64_t under_replicated = 0;
  for (const auto& topic : metadata.topics) {
    offline += std::ranges::count(topic.second, kafka::kNoLeader, &kafka::PartitionMetadata::leader);
    under_replicated +=
        std::ranges::count_if(topic.second, [](const auto& p) { return p.in_sync_replicas < p.replicas; });
  }
  if (offline > 0) {
    findings.add(Findings::State::failed, "replication", plural(offline, "partition") + " without a leader",
                 "their lag is unknown until a replica is back");
  } else if (under_replicated > 0) {
    findings.add(Findings::State::warning, "replication", plural(under_replicated, "under-replicated partition"),
                 "look for a broker that is down or slow");
  } else {
    findings.add(Findings::State::ok, "replication", "every partition has a leader and all replicas in sync");
  }
}

void advise_on_kafka_offsets(const kafka::GroupLag& group, Findings& findings) {
  for (const auto topic : group.by_topic()) {
    const lag::LagReading reading = kafka::to_reading(group, topic);
    if (!reading.lag) {
      findings.add(Findings::State::failed, "lag in " + reading.topic, reading.unknown.front(),
                   "nothing scales in while the lag is unknown");
      continue;
    }
    findings.add(Findings::State::ok, "lag in " + reading.topic,
                 fmt::format("{} in {}", plural(*reading.lag, "record"), plural(std::ssize(topic), "partition")));
    if (!reading.unknown.empty()) {
      findings.add(Findings::State::warning, "record probe", reading.unknown.front(),
                   "lagSecondsThreshold needs this record's timestamp; transactional topics need the fetch to reach 0");
    }
    advise_on_skew(topic, *reading.lag, findings);
  }
  advise_on_low_commits(group, findings);
  for (const PartitionCheck& check : kPartitionChecks) {
    const auto first = std::ranges::find_if(group.partitions, check.applies);
    if (first == group.partitions.end()) continue;
    const auto count = std::ranges::count_if(group.partitions, check.applies);
    findings.add(Findings::State::warning, check.name,
                 fmt::format("{} with {} (first: {} {})", plural(count, "partition"), check.found,
                             first->partition.topic, first->partition.id),
                 check.advice);
  }
}

void advise_on_kafka_members(const kafka::GroupLag& group, Findings& findings) {
  if (!group.description) {
    findings.add(Findings::State::warning, "members", group.description.error().message,
                 "the group's lag does not depend on this, but lag per pod is unknown");
    return;
  }
  const auto& members = group.description->members;
  const auto idle = std::ranges::count_if(members, [](const auto& member) { return member.assignment.empty(); });
  if (group.description->rebalancing) {
    findings.add(Findings::State::warning, "members", "the group is rebalancing",
                 "if this follows every scale-in, make consumers leave the group when they close");
  } else if (const std::string awaited = kafka::what_group_awaits(group); !awaited.empty()) {
    findings.add(Findings::State::warning, "warm-up",
                 fmt::format("{} of {} members without a task", idle, members.size()), awaited);
  } else if (idle > 0) {
    findings.add(Findings::State::warning, "members", fmt::format("{} of {} without a partition", idle, members.size()),
                 kafka::stream_threads_of(members)
                     ? "keep replicas x threads at or below the tasks of all sub-topologies"
                     : "keep replicas x threads at or below the partition count");
  } else {
    findings.add(Findings::State::ok, "members", plural(std::ssize(members), "member"));
  }
  if (std::ranges::any_of(members, &kafka::GroupMember::is_static)) {
    findings.add(
        Findings::State::warning, "static membership", "members have a group.instance.id",
        "after a scale-in their partitions wait for session.timeout.ms; keep the scale-up window longer than that");
  }
  if (std::ranges::any_of(members, [](const auto& member) { return member.client_id.contains("-StreamThread-"); })) {
    findings.add(Findings::State::warning, "leaving the group",
                 "Kafka Streams on the classic protocol stays in the group after a plain close()",
                 "make sure that a shutdown hook closes it with the option to leave");
    findings.add(Findings::State::warning, "records-lag",
                 "this JMX metric of Kafka Streams understates the backlog and is absent at zero replicas",
                 "scale on a kafka trigger instead");
  }
}

void advise_on_kafka_subscription(const kafka::GroupLag& group, const kafka::ClusterMetadata& metadata,
                                  Findings& findings) {
  std::set<std::string> counted;
  for (const auto topic : group.by_topic()) counted.insert(topic.front().partition.topic);
  for (const auto& [topic, partitions] : metadata.topics) {
    if (counted.contains(topic) || !kafka::is_repartition_topic(topic, group.group)) continue;
    findings.add(Findings::State::warning, "uncounted topic", topic + " has no commit or assignment of this group",
                 "if it belongs to the application's current topology, list it in the trigger's topic");
  }
  if (!group.description || group.description->rebalancing || group.description->members.empty()) return;
  for (const kafka::GroupMember& member : group.description->members) {
    for (const kafka::TopicPartition& partition : member.assignment) counted.erase(partition.topic);
  }
  for (const std::string& topic : counted) {
    findings.add(Findings::State::warning, "abandoned topic", topic + " has commits, but no member is assigned to it",
                 "its lag counts and never falls; name the topics in the trigger, or run kafka-consumer-groups.sh "
                 "--delete-offsets");
  }
}

void advise_on_kafka_topic(const std::string& topic, const Result<kafka::Properties>& config, Findings& findings) {
  if (!config) {
    findings.add(Findings::State::warning, "settings of " + topic, config.error().message,
                 "only this check needs them");
    return;
  }
  const auto setting = [&](const std::string& name) { return config->contains(name) ? config->at(name) : ""; };
  if (setting("cleanup.policy").contains("compact")) {
    findings.add(Findings::State::warning, "compaction", topic + " is compacted",
                 "its lag is an upper bound, because offsets of removed records count");
  }
  const bool by_broker = setting("message.timestamp.type") == "LogAppendTime";
  findings.add(Findings::State::ok, "timestamps in " + topic,
               by_broker ? "set by the broker" : "set by producers, so replayed events inflate the lag in seconds");
}

void advise_on_streams_state(std::int64_t changelog_records, Findings& findings) {
  const std::string found = "up to " + plural(changelog_records, "record") + " to restore per changelog partition";
  if (changelog_records <= kafka::kAcceptableRecoveryLag) return findings.add(Findings::State::ok, "state", found);
  findings.add(Findings::State::warning, "state", found,
               "above acceptable.recovery.lag, a new instance gets tasks only at a probing rebalance (every 10 "
               "minutes); lower probing.rebalance.interval.ms and keep state in a StatefulSet");
}

void advise_on_commit_interval(std::optional<std::chrono::seconds> interval, Findings& findings) {
  constexpr std::chrono::seconds kCoveredByDefault{35};
  if (!interval) {
    findings.add(Findings::State::warning, "commit interval", "no partition had two commits",
                 "the group is idle or stalled, or --watch is shorter than two commit intervals");
  } else if (*interval > kCoveredByDefault) {
    findings.add(
        Findings::State::warning, "commit interval", fmt::format("about {} s", interval->count()),
        fmt::format("set commitIntervalSeconds: \"{}\" in the trigger, or replicas will flap", interval->count()));
  } else {
    findings.add(Findings::State::ok, "commit interval", fmt::format("about {} s", interval->count()));
  }
}

}  // namespace gantry::doctor

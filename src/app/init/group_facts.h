// What a cluster reports about a consumer group, as far as a trigger's options depend on it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backlog/reading.h"
#include "base/error.h"

namespace gantry::init {

using Topics = std::set<std::string>;
using Readings = std::vector<Result<lag::LagReading>>;  // one for each topic

struct TopicFacts {
  std::int32_t queues = 0;  // or partitions
  // For RocketMQ.
  bool pop = false;
  std::optional<lag::MessageFilter> filter{};  // empty: unknown, or the brokers report different ones
  // For Kafka, as in lag::LagReading.
  bool internal = false;
  std::int32_t task_group = 0;
  bool background = false;
  bool is_generated = false;              // a repartition, retry or dead-letter topic, whose name a release can change
  std::optional<bool> compacted = false;  // empty: the topic's settings could not be read
};

struct GroupFacts {
  bool is_kafka = false;
  std::string group;
  std::map<std::string, TopicFacts> topics;  // the inspected ones; at least one
  // All that the group consumes: by its consumers if `has_subscription`, and otherwise by its committed offsets.
  Topics consumed;
  bool has_subscription = false;
  bool has_commits = false;
  std::optional<std::int64_t> consumers;   // empty: the brokers cannot count them
  std::set<std::string> broker_addresses;  // "host:port"
  std::vector<std::string> warnings;
  std::optional<std::int32_t> members_per_pod{};  // that do the main work; empty: the pods were not matched

  bool broadcasts = false;              // RocketMQ: then no other fact is known, not even a topic
  std::set<std::string> brokers;        // RocketMQ: the names of those that hold the topics
  bool starts_at_first_offset = false;  // RocketMQ: the consumers report CONSUME_FROM_FIRST_OFFSET
  bool hides_start = false;             // RocketMQ: pull consumers, whose heartbeats ignore their start position

  std::optional<std::int32_t> stream_threads;  // Kafka Streams: of one instance
  bool is_streams = false;
  bool knows_tasks = false;            // the members' assignments show which topics are assigned together
  std::string assignor;                // Kafka: empty if it is unknown
  bool uses_streams_protocol = false;  // KIP-1071
  std::int64_t changelog_records = 0;  // Kafka Streams: in the largest changelog partition
  bool has_static_members = false;
  bool may_poll_batches = false;  // Kafka: a member may be Java's consumer, which handles many records between polls
  std::int32_t cooperative_poll_records = 0;  // Kafka: as in lag::LagReading
  bool members_share_a_host = false;
  std::int32_t hosts = 1;               // Kafka: the members' addresses; at least 1
  std::int32_t even_hosts = 0;          // Kafka: the members' addresses, if each has the same client IDs; otherwise 0
  std::int32_t members_per_host = 1;    // Kafka: at each of `even_hosts`, without the listeners of background topics
  bool has_default_client_ids = false;  // Kafka: Java's, which each process numbers from 1
  bool is_connect = false;              // Kafka: the members are the tasks of a Kafka Connect sink
  // Kafka: partitions, as topic and id, that have records but no commit, although their member commits in others.
  std::set<std::pair<std::string, std::int32_t>> passed_over;

  Result<void> check_shares_queues() const;  // Fails for a broadcasting group, which no replica can relieve.
  Topics topic_names() const;
  std::int32_t most_queues() const;  // of one topic
  std::int32_t all_queues() const;
  std::int32_t tasks() const;  // the members that can have work: queues that are assigned together count once
  std::int32_t tasks_if_inputs_joined() const;  // the same, if all input topics were assigned together
  Topics input_topics() const;  // without background topics, and without repartition topics unless there are no others
  std::size_t pop_topics() const;
};

}  // namespace gantry::init

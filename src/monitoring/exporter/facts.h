// What one cycle read of a cluster, as brokers said it and before any arithmetic. Empty: not read, which is never zero.
// Compact, because a cluster may have ten thousand pairs of topic and group with many queues each.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "backlog/reading.h"
#include "base/error.h"
#include "backlog/broker_facts.h"
#include "backlog/group_profile.h"
#include "backlog/pair_facts.h"

namespace gantry::exporter {

using lag::GroupQueue;
using lag::TopicQueue;

struct TopicFacts {
  std::int32_t read_queues = 0;
  std::int32_t write_queues = 0;
  bool is_read_only = false;                      // by its own settings, or those of the whole broker
  std::optional<std::vector<TopicQueue>> queues;  // 202, by queue id
  std::int64_t last_store_ms = 0;                 // Unix time of the newest message; 0: there is none
  std::optional<double> put_bytes_per_second;     // 315, over the last minute
};

// What one consumer says of itself for one topic (307).
struct ClientStatus {
  std::string topic;
  std::int64_t failed_messages = 0;  // of the last hour
  double failed_per_second = 0;
  double consumed_per_second = 0;
  double consume_ms = 0;  // of one message, on average
  double pull_ms = 0;
  double pulled_per_second = 0;
};

struct ClientFacts {
  std::string client_id;
  std::string address;
  std::vector<ClientStatus> status;  // empty also when it was not asked or did not answer
};

// 315, over the last minute.
struct PairSizes {
  std::optional<double> got_bytes_per_second;
  std::optional<std::int64_t> sent_back;
};

// What the offsets of a topic and group do not say.
struct PairDetails {
  lag::GroupProfile profile;
  std::map<std::int32_t, std::int64_t> min_offsets;     // of the queues that topic stats omit
  std::map<std::int32_t, lag::ScannedBacklog> scanned;  // by queue id
  bool is_mode_unread = false;                          // no cycle has had the time to find out whether it uses POP
};

struct GroupFacts {
  bool is_listed = false;                           // 201; offsets can outlive their group
  std::string lite_parent;                          // 201; empty unless the group reads lite topics
  std::optional<std::vector<ClientFacts>> clients;  // 203; nobody: an empty list
  std::string message_model;
  std::shared_ptr<const wire::ConsumerConnection> listed;          // null without clients
  std::vector<std::string> subscriptions;                          // topics
  bool stats_read = false;                                         // 208 was answered
  std::unordered_map<std::string, std::vector<GroupQueue>> stats;  // by topic
  std::unordered_map<std::string, PairSizes> sizes;                // by topic
  std::unordered_map<std::string, PairDetails> details;            // by topic
};

struct BrokerFacts {
  std::string cluster;
  std::string name;
  std::string address;  // of the master, or else of a slave
  bool is_slave = false;
  bool is_disputed = false;                                   // the name servers list different masters
  bool lists_all_groups = false;                              // 201 was read in full
  bool fails_only_in_bulk = false;                            // it responds, but not with its list of topics
  bool is_being_read = false;                                 // it is up but slow: its facts are earlier ones, or `failed`
  // When its reading ended. The cycle can end much later, because it waits for slower brokers.
  std::optional<std::chrono::steady_clock::time_point> ended_at{};
  std::set<std::string_view> unanswered;                      // requests for details that are not repeated in this cycle
  std::optional<Error> failed;                                // nothing of it is known
  std::optional<std::map<std::string, std::string>> runtime;  // 28
  std::map<std::string, std::optional<std::map<std::string, std::string>>> replicas;  // 28 of slaves, by address
  std::map<std::string, TopicFacts> topics;                                           // 21
  std::map<std::string, GroupFacts> groups;                                           // 201 and 43
  // 43: "topic@group" to queue id to offset; a queue that is not there was never committed.
  std::optional<std::map<std::string, std::map<std::int32_t, std::int64_t>>> committed;
  std::optional<std::map<std::string, std::int64_t>> producers;  // 328: clients by producer group
};

struct NameServerFacts {
  std::string address;
  bool responded = false;
  std::size_t disagreements = 0;  // brokers that it lacks, or lists with another master
};

// A pair of topic and group that pop_pair_reader.h reads on its own.
struct PopPair {
  bool is_lite = false;
  std::optional<lag::LagReading> reading;  // without its queues
};
using PopPairs = std::map<std::pair<std::string, std::string>, PopPair>;

// What the consumers of a POP group have reported about a topic.
struct ReportedPair {
  lag::MemberMode mode = lag::MemberMode::unknown;
  std::optional<lag::Held> held;
};

struct ClusterFacts {
  std::vector<NameServerFacts> name_servers;
  std::optional<Error> failed;                   // no name server told the brokers
  std::vector<BrokerFacts> brokers;              // by name
  std::map<std::string, std::uint64_t> errors;   // requests that failed, by the name of the request
  std::map<std::string, std::uint64_t> dropped;  // what was beyond a limit, by the name of the limit
  // Topics by broker, for brokers that could not be read: by the topics' routes, or the queues that consumers hold.
  std::map<std::string, std::set<std::string>> unread_topics;
  PopPairs pop_pairs;
  std::map<std::pair<std::string, std::string>, ReportedPair> reported;  // by topic and group
  bool is_at_endpoint = false;  // It lists no brokers, and `pop_pairs` are the named ones (rocketmq/client_endpoint.h).
  std::uint64_t requests = 0;   // without those for `pop_pairs`
  std::int64_t started_ms = 0;  // Unix time
};

}  // namespace gantry::exporter

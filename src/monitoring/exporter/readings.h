// From what a cycle read to what is exposed: for every pair of topic and group its lag, by the function that
// `gantry lag` and the scaler use (backlog/combine.h); for every group its retries, dead letters and clients. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backlog/group_memory.h"
#include "exporter/config.h"
#include "exporter/facts.h"
#include "backlog/reading.h"

namespace gantry::exporter {

// One broker's part of a pair.
struct BrokerShare {
  const BrokerFacts* broker = nullptr;
  const PairSizes* sizes = nullptr;    // null: not read
  std::int64_t consumer_offset = 0;    // sum over queues with a committed offset
  std::optional<std::int64_t> age_ms;  // of the oldest message not consumed
};

struct PairReading {
  std::string_view cluster;
  std::string_view topic;
  std::string_view group;
  lag::LagReading lag;              // sums only
  std::vector<BrokerShare> shares;  // of brokers that answered
  bool offsets_known = false;       // shares are all there are
};

struct GroupReading {
  std::string_view cluster;
  std::string_view group;
  std::optional<std::int64_t> retry;          // in the retry topic of the group, and those of its POP consumption
  std::optional<std::int64_t> classic_retry;  // in the first of these alone
  std::map<std::string, std::optional<std::int64_t>> pop_retry;  // in each of the others, by topic
  std::optional<std::int64_t> dead_letter;
  std::optional<std::int64_t> consumers;              // clients, each once
  std::map<std::string, const ClientFacts*> clients;  // by the client ID that may be shown
  bool broadcasting = false;
};

// Whether it is a retry, dead-letter or system topic. These form no pairs.
bool is_own_topic(std::string_view topic);

// Joins all that a broker said of a topic and group. The topic's queues must have been read.
lag::FactsByQueue queue_facts(const BrokerFacts& broker, const std::string& topic, const std::string& group);

// The same with the group's profile and members. The broker must have the topic.
lag::FactsAtBroker facts_at(const BrokerFacts& broker, const std::string& topic, const std::string& group);

// Whether the broker may hold the topic, and the bulk requests did not give the group's offsets in it.
bool lacks_offsets(const ClusterFacts& facts, const BrokerFacts& broker, const std::string& topic,
                   const std::string& group);

// Visits each topic and group that the facts mention together, some of them several times.
void for_each_pair(const ClusterFacts& facts, const std::function<void(std::string_view, std::string_view)>& visit);

// What has to be known of earlier cycles: which broker held which topics, and how the groups consumed.
class Memory {
 public:
  // After each cycle; `now_ms` by any clock that only goes on.
  void learn(const ClusterFacts& facts, std::int64_t now_ms, const Config& config);

  // Whether a broker that does not answer now held the topic lately, or might.
  bool held_elsewhere(std::string_view topic) const { return unread_broker_ || missing_.contains(topic); }
  // The brokers that make it so. The name is empty for one that is still registered, or was never read.
  std::set<std::string> missing_holders(std::string_view topic) const;
  // As held_elsewhere(), without the brokers that can still be read a pair at a time.
  bool is_out_of_reach(std::string_view topic) const { return unread_broker_ || unreachable_.contains(topic); }
  lag::GroupMemory& groups() { return groups_; }
  std::int64_t now_ms() const { return now_ms_; }

 private:
  struct Held {
    std::int64_t seen_ms = 0;
    std::set<std::string> topics;
  };
  std::map<std::string, Held> brokers_;
  std::map<std::string, std::set<std::string>, std::less<>> missing_;  // By topic.
  bool unread_broker_ = false;  // An expected broker was never read, so it might hold any topic.
  std::set<std::string, std::less<>> unreachable_;
  lag::GroupMemory groups_;
  std::int64_t now_ms_ = 0;
};

// All pairs and groups of one cycle. Pairs are read one by one, so that who has other things to do can do them between.
class Readings {
 public:
  // `facts` must outlive this. Learns nothing: Memory::learn() comes before.
  Readings(const ClusterFacts& facts, Memory& memory, const Config& config);

  std::size_t pairs_left() const { return names_.size() - pairs_.size(); }
  void read_next_pair();
  void finish();  // the groups, after all pairs

  const ClusterFacts& facts() const { return facts_; }
  const std::vector<PairReading>& pairs() const { return pairs_; }
  const std::vector<GroupReading>& groups() const { return groups_; }
  std::size_t dropped_pairs() const { return dropped_pairs_; }
  std::size_t unusable_names() const { return unusable_names_; }

 private:
  void find_pairs();
  void add_reports(std::string_view group, lag::PairFacts& facts);
  void use_pop_reading(PairReading& pair, const PopPair& pop);
  void read_group(std::string_view group);
  bool may_hide_retries(std::string_view topic, std::string_view group) const;

  const ClusterFacts& facts_;
  Memory& memory_;
  const Config& config_;
  std::map<std::string_view, std::vector<std::pair<const BrokerFacts*, const TopicFacts*>>> holders_;  // by topic
  std::vector<std::pair<std::string_view, std::string_view>> names_;                                   // topic, group
  std::vector<PairReading> pairs_;
  std::vector<GroupReading> groups_;
  std::map<std::string_view, bool> group_complete_;
  std::set<std::string_view> groups_with_unknown_members_;
  std::map<std::string_view, std::set<std::string>> drained_;  // by group: the brokers that its pairs have left out
  std::map<std::string_view, std::int64_t> held_retries_;  // by group: retries that its consumers hold
  std::size_t dropped_pairs_ = 0;
  std::size_t unusable_names_ = 0;
};

}  // namespace gantry::exporter

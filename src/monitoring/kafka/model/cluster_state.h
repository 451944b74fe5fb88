// What Kafka brokers report about topics and groups, as plain values.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"

namespace gantry::kafka {

using Clock = std::chrono::steady_clock;

struct TopicPartition {
  std::string topic;
  std::int32_t id = 0;

  auto operator<=>(const TopicPartition&) const = default;
};

inline constexpr std::int32_t kNoLeader = -1;

struct PartitionMetadata {
  std::int32_t leader = kNoLeader;
  std::int32_t replicas = 0;
  std::int32_t in_sync_replicas = 0;
  bool leader_is_preferred = false;
};

struct ClusterMetadata {
  std::map<std::int32_t, std::string> brokers;                   // id -> advertised "host:port"
  std::map<std::string, std::vector<PartitionMetadata>> topics;  // the vectors are indexed by partition id
  std::string cluster_id{};
  std::int32_t reported_by = -1;  // a broker id, if it is known

  // "host:port,host:port"
  std::string addresses(std::int32_t except = -1) const {
    std::string list;
    for (const auto& [id, address] : brokers) {
      if (id != except) list += (list.empty() ? "" : ",") + address;
    }
    return list;
  }

  std::string broker_name(std::int32_t id) const {
    return brokers.contains(id) ? fmt::format("broker {} ({})", id, brokers.at(id)) : fmt::format("broker {}", id);
  }

  std::int32_t leader_of(const TopicPartition& partition) const {
    const auto topic = topics.find(partition.topic);
    const auto index = static_cast<std::size_t>(partition.id);
    return topic != topics.end() && index < topic->second.size() ? topic->second[index].leader : kNoLeader;
  }
};

// An offset for each partition, or the reason why it is unknown.
using Offsets = std::map<TopicPartition, Result<std::int64_t>>;

struct GroupMember {
  std::string client_id;
  std::string host;        // the address that the coordinator sees
  bool is_static = false;  // it has a group.instance.id
  std::vector<TopicPartition> assignment;
  std::string instance_id{};  // its group.instance.id

  bool operator==(const GroupMember&) const = default;
};

struct GroupDescription {
  bool rebalancing = false;
  std::vector<GroupMember> members;
  std::string assignor{};  // such as "range" or "cooperative-sticky"; may be empty unless the group is stable
  bool is_classic = true;  // otherwise it uses the protocol of KIP-848
  bool is_simple = false;  // No member has joined it: its consumers call assign(), or a tool has set its offsets.
};

// An offset in a partition.
struct Position {
  TopicPartition partition;
  std::int64_t offset = 0;

  auto operator<=>(const Position&) const = default;
};

inline constexpr std::int64_t kMarkersMax = 2;  // an offset difference that is often transaction markers only

// What a fetch from a position found. Transaction markers, aborted records and compacted gaps are skipped.
struct NextRecord {
  enum class Kind { none, committed, in_open_transaction };

  Kind kind = Kind::none;
  std::int64_t offset = 0;                     // of the record; without one, the offset at which the fetch ended
  std::optional<std::int64_t> timestamp_ms{};  // Unix time
};

using NextRecords = std::map<Position, Result<NextRecord>>;

}  // namespace gantry::kafka

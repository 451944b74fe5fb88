// What an Apache broker holds beside its commit log, what a replica lacks of it, and the requests that supply it. Pure.
//
// Slaves copy most of these tables from their master about every 12 s (SlaveSynchronize.syncAll), and never the read
// bans or the mappings of static topics.
#pragma once

#include <array>
#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "wire/codes.h"
#include "wire/command.h"

namespace gantry::controller {

// In the order in which they must be copied: a broker rejects an offset or mode of an unknown topic or group.
enum class MetadataTable : std::uint8_t {
  topics,
  groups,
  read_bans,
  request_modes,
  consumer_offsets,
  delay_offsets,
  static_topics,
};

struct MetadataKey {
  MetadataTable table = MetadataTable::topics;
  std::string topic{};
  std::string group{};
  std::string index{};  // The queue ID or the delay level.

  auto operator<=>(const MetadataKey&) const = default;
};

struct BrokerMetadata {
  std::map<MetadataKey, boost::json::value> entries;
  std::map<MetadataTable, std::string> unknown;  // The tables that could not be read, with the reason.
};

// The requests whose responses hold the topics and groups, and those that hold all tables.
inline constexpr std::array kDefinitionRequests{wire::request_code::kGetAllTopicConfig,
                                                wire::request_code::kGetAllSubscriptiongroupConfig};
inline constexpr std::array kMetadataRequests{
    wire::request_code::kGetAllTopicConfig, wire::request_code::kGetAllSubscriptiongroupConfig,
    wire::request_code::kGetAllMessageRequestMode, wire::request_code::kGetAllConsumerOffset,
    wire::request_code::kGetAllDelayOffset};

// Of one response. No broker pages its consumer offsets, and older ones page nothing.
inline constexpr std::size_t kMetadataBytesMax = std::size_t{64} << 20;

struct MetadataPage {
  std::size_t rows = 0;
  std::string version;  // The table's dataVersion.
};
// Adds the tables in the response to one of kMetadataRequests. A refusal or a malformed body makes them unknown.
MetadataPage add_metadata(BrokerMetadata& metadata, std::int32_t request_code, const wire::Command& response);

struct MetadataGap {
  MetadataKey key;
  boost::json::value wanted{};   // Null if only the replica has the entry.
  boost::json::value present{};  // Null if the replica lacks the entry.
  bool writable = false;         // A request can set it.
  // Without it, messages or settings are lost. Otherwise messages are at most delivered again, or only a restart of the
  // broker can supply it.
  bool essential = false;
};

// Apache's TopicValidator, with the topics that a broker adds at its start. No request can create them.
struct SystemTopics {
  std::string cluster_name;
  std::string broker_name;

  bool contains(std::string_view topic) const;
};

// The entries of `master` that `replica` lacks or has with another value, in the order of their keys. A table that is
// unknown on either side has no gaps. Entries that only the replica has are no gaps.
std::vector<MetadataGap> metadata_gaps(const BrokerMetadata& master, const BrokerMetadata& replica,
                                       const SystemTopics& system);

inline constexpr std::string_view kSurplusTopicRemedy =
    "a slave removes such a topic when the master's topics next change; create it again, and delete it on every "
    "replica with `gantry topic delete`";

// The entries that only `replica` has, and that would take effect again if it became the master. A topic is not
// writable, because the request that removes it also deletes its messages. Empty if any table is unknown.
std::vector<MetadataGap> metadata_surplus(const BrokerMetadata& master, const BrokerMetadata& replica,
                                          const SystemTopics& system);

// Whether the key's topic and group both exist, and are not the broker's own.
bool is_used_by_application(const MetadataKey& key, const BrokerMetadata& broker, const SystemTopics& system);

// The keys of the topics and groups that `replica` lacks altogether.
std::set<MetadataKey> missing_definitions(const BrokerMetadata& master, const BrokerMetadata& replica);

// Whether `replica` has an offset of at least the wanted one. False for entries that are not offsets.
bool has_reached(const BrokerMetadata& replica, const MetadataGap& gap);

// Requires `gap.writable`. No request removes one offset, so that request removes its group with all offsets and bans.
wire::Command request_to_close(const MetadataGap& gap);
// One UPDATE_AND_CREATE_TOPIC_LIST for topics that the replica lacks.
wire::Command request_to_create_topics(std::span<const MetadataGap> gaps);

std::string_view to_string(MetadataTable table);
// Such as `2 topics ("a", "b") and 1 subscription group ("g")`, with at most three examples of each kind.
std::string describe_keys(const std::set<MetadataKey>& keys);

}  // namespace gantry::controller

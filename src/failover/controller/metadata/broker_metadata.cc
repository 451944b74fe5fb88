#include "controller/metadata/broker_metadata.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <utility>

#include "base/words.h"
#include "controller/metadata/broker_call.h"
#include "queueing/topic_names.h"
#include "wire/fastjson.h"

namespace gantry::controller {

namespace {

namespace json = boost::json;
namespace request_code = wire::request_code;

struct TableSource {
  MetadataTable table;
  std::int32_t request;
  std::string_view member;  // Of the response's body.
  std::string_view name;
};

// In the order of MetadataTable.
constexpr std::array<TableSource, 7> kTableSources{{
    {MetadataTable::topics, request_code::kGetAllTopicConfig, "topicConfigTable", "topic"},
    {MetadataTable::groups, request_code::kGetAllSubscriptiongroupConfig, "subscriptionGroupTable",
     "subscription group"},
    {MetadataTable::read_bans, request_code::kGetAllSubscriptiongroupConfig, "forbiddenTable", "read ban"},
    {MetadataTable::request_modes, request_code::kGetAllMessageRequestMode, "messageRequestModeMap", "request mode"},
    {MetadataTable::consumer_offsets, request_code::kGetAllConsumerOffset, "offsetTable", "consumer offset"},
    {MetadataTable::delay_offsets, request_code::kGetAllDelayOffset, "offsetTable", "delay offset"},
    {MetadataTable::static_topics, request_code::kGetAllTopicConfig, "topicQueueMappingDetailMap",
     "static topic mapping"},
}};

const json::object& object_or_empty(const json::value* value) {
  static const json::object kEmpty;
  return value != nullptr && value->is_object() ? value->get_object() : kEmpty;
}

const json::value* member_or_null(const json::value& object, std::string_view name) {
  return object_or_empty(&object).if_contains(name);
}

std::string field_text(const json::value* value) {
  if (value == nullptr) return {};
  return value->is_string() ? std::string(value->get_string()) : json::serialize(*value);
}

void add_row(BrokerMetadata& metadata, MetadataTable table, const std::string& name, const json::value& row) {
  auto& entries = metadata.entries;
  switch (table) {
    case MetadataTable::topics:
    case MetadataTable::static_topics: entries[{.table = table, .topic = name}] = row; break;
    case MetadataTable::groups: entries[{.table = table, .group = name}] = row; break;
    case MetadataTable::delay_offsets: entries[{.table = table, .index = name}] = row; break;
    case MetadataTable::read_bans:
      for (const auto& ban : object_or_empty(&row)) entries[{table, ban.key(), name}] = ban.value();
      break;
    case MetadataTable::request_modes:
      for (const auto& mode : object_or_empty(&row)) entries[{table, name, mode.key()}] = mode.value();
      break;
    case MetadataTable::consumer_offsets: {
      const std::size_t at = name.find('@');
      if (at == std::string::npos) break;
      for (const auto& queue : object_or_empty(&row))
        entries[{table, name.substr(0, at), name.substr(at + 1), queue.key()}] = queue.value();
    }
  }
}

// Brokers of different versions write different fields, so only those that both have are compared.
bool same_entry(const json::value& one, const json::value& other) {
  if (!one.is_object() || !other.is_object()) return one == other;
  return std::ranges::all_of(one.get_object(), [&](const auto& field) {
    const json::value* theirs = member_or_null(other, field.key());
    if (theirs == nullptr) return true;
    if (!field.value().is_array() || !theirs->is_array()) return field.value() == *theirs;
    return std::ranges::is_permutation(field.value().get_array(), theirs->get_array());  // Java sets have no order.
  });
}

bool has_topic_and_group(const BrokerMetadata& broker, const MetadataKey& key) {
  return broker.entries.contains({.table = MetadataTable::topics, .topic = key.topic}) &&
         broker.entries.contains({.table = MetadataTable::groups, .group = key.group});
}

// A broker keeps the offsets of broadcasting consumers under GROUP@broadcast.
bool is_internal(const MetadataKey& key, const SystemTopics& system) {
  return (!key.topic.empty() && system.contains(key.topic)) || key.group.starts_with("CID_RMQ_SYS_") ||
         key.group.contains('@');
}

void classify(MetadataGap& gap, const BrokerMetadata& master, const SystemTopics& system) {
  const MetadataKey& key = gap.key;
  const bool has_owners = has_topic_and_group(master, key);
  switch (key.table) {
    case MetadataTable::topics: gap.writable = gap.essential = !system.contains(key.topic); break;
    case MetadataTable::groups:
    case MetadataTable::read_bans: gap.writable = gap.essential = true; break;
    case MetadataTable::request_modes: gap.writable = gap.essential = has_owners; break;
    case MetadataTable::consumer_offsets:
      // A stopped master can move past POP checkpoints whose retries it could not store.
      gap.writable = has_owners && !key.topic.starts_with("rmq_sys_REVIVE_LOG_");
      // A group without an offset may start at the end of the queue.
      gap.essential = has_owners && gap.present.is_null() && !system.contains(key.topic);
      break;
    case MetadataTable::delay_offsets:
    case MetadataTable::static_topics: break;
  }
}

// A request names changes, "+name" and "-name". A broker rejects even an unchanged value of an immutable attribute.
json::object attribute_changes(const MetadataGap& gap) {
  const json::object& wanted = object_or_empty(member_or_null(gap.wanted, "attributes"));
  const json::object& present = object_or_empty(member_or_null(gap.present, "attributes"));
  json::object changes;
  for (const auto& one : wanted) {
    const json::value* current = present.if_contains(one.key());
    if (current == nullptr || *current != one.value()) changes["+" + std::string(one.key())] = one.value();
  }
  for (const auto& one : present) {
    if (!wanted.contains(one.key())) changes["-" + std::string(one.key())] = "";
  }
  return changes;
}

json::object with_attribute_changes(const MetadataGap& gap) {
  json::object config = object_or_empty(&gap.wanted);
  config["attributes"] = attribute_changes(gap);
  return config;
}

wire::Command topic_request(const MetadataGap& gap) {
  wire::Command request = wire::make_request(request_code::kUpdateAndCreateTopic);
  request.fields.add("topic", gap.key.topic);
  request.fields.add("defaultTopic", "TBW102");
  for (const char* name : {"readQueueNums", "writeQueueNums", "perm", "topicFilterType", "topicSysFlag", "order"}) {
    if (const json::value* value = member_or_null(gap.wanted, name)) request.fields.add(name, field_text(value));
  }
  std::vector<std::string> changes;
  for (const auto& change : attribute_changes(gap)) {
    const std::string name = change.key();
    changes.push_back(name.starts_with('-') ? name : fmt::format("{}={}", name, field_text(&change.value())));
  }
  if (!changes.empty()) request.fields.add("attributes", fmt::format("{}", fmt::join(changes, ",")));
  return request;
}

std::string key_text(const MetadataKey& key) {
  std::vector<std::string_view> parts{key.topic, key.group, key.index};
  std::erase(parts, std::string_view());
  return fmt::format("{:?}", fmt::format("{}", fmt::join(parts, "@")));
}

}  // namespace

MetadataPage add_metadata(BrokerMetadata& metadata, std::int32_t request_code, const wire::Command& response) {
  constexpr wire::JsonLimits kLimits{.bytes_max = kMetadataBytesMax, .values_max = kMetadataBytesMax / 16};
  const Result<json::value> body = response.code == wire::response_code::kSuccess
                                       ? wire::parse_fastjson(response.body, kLimits)
                                       : fail(Errc::permission_denied, "{}", problem_of(response));
  MetadataPage page{.version = field_text(body ? member_or_null(*body, "dataVersion") : nullptr)};
  bool first = true;  // The other tables of a response are optional.
  for (const TableSource& source : kTableSources) {
    if (source.request != request_code) continue;
    const json::value* table = body ? member_or_null(*body, source.member) : nullptr;
    if (first) page.rows = object_or_empty(table).size();
    if (!body) {
      metadata.unknown[source.table] = body.error().message;
    } else if (std::exchange(first, false) && (table == nullptr || !table->is_object())) {
      metadata.unknown[source.table] = fmt::format("its response has no {}", source.member);
    }
    for (const auto& row : object_or_empty(table)) add_row(metadata, source.table, row.key(), row.value());
  }
  return page;
}

bool SystemTopics::contains(std::string_view topic) const {
  return queueing::is_system_topic(topic) || topic == cluster_name || topic == broker_name ||
         topic == cluster_name + "_REPLY_TOPIC";
}

std::vector<MetadataGap> metadata_gaps(const BrokerMetadata& master, const BrokerMetadata& replica,
                                       const SystemTopics& system) {
  std::vector<MetadataGap> gaps;
  for (const auto& [key, wanted] : master.entries) {
    if (wanted.is_null() || replica.unknown.contains(key.table)) continue;
    const auto found = replica.entries.find(key);
    if (found != replica.entries.end() && same_entry(wanted, found->second)) continue;
    gaps.push_back({.key = key, .wanted = wanted});
    if (found != replica.entries.end()) gaps.back().present = found->second;
    classify(gaps.back(), master, system);
  }
  return gaps;
}

bool is_used_by_application(const MetadataKey& key, const BrokerMetadata& broker, const SystemTopics& system) {
  return !is_internal(key, system) && has_topic_and_group(broker, key);
}

std::vector<MetadataGap> metadata_surplus(const BrokerMetadata& master, const BrokerMetadata& replica,
                                          const SystemTopics& system) {
  std::vector<MetadataGap> surplus;
  if (!master.unknown.empty() || !replica.unknown.empty()) return surplus;
  for (const auto& [key, present] : replica.entries) {
    if (master.entries.contains(key) || is_internal(key, system)) continue;
    // Only removing its whole group would remove an offset of a deleted topic, whose queues the replica has kept too.
    if (key.table == MetadataTable::consumer_offsets && !master.entries.contains({.topic = key.topic})) continue;
    if (key.table == MetadataTable::topics) {
      // A consumer's heartbeat creates its retry topic on slaves too.
      if (!queueing::is_retry_topic(key.topic)) surplus.push_back({.key = key, .present = present, .essential = true});
    } else if (key.table <= MetadataTable::read_bans || key.table == MetadataTable::consumer_offsets) {
      const bool essential = key.table == MetadataTable::groups || has_topic_and_group(master, key);
      surplus.push_back({.key = key, .present = present, .writable = true, .essential = essential});
    }
  }
  return surplus;
}

std::set<MetadataKey> missing_definitions(const BrokerMetadata& master, const BrokerMetadata& replica) {
  std::set<MetadataKey> missing;
  for (const auto& [key, value] : master.entries) {
    if (key.table <= MetadataTable::groups && !replica.unknown.contains(key.table) && !replica.entries.contains(key))
      missing.insert(key);
  }
  return missing;
}

bool has_reached(const BrokerMetadata& replica, const MetadataGap& gap) {
  const auto found = replica.entries.find(gap.key);
  const bool is_offset =
      gap.key.table == MetadataTable::consumer_offsets || gap.key.table == MetadataTable::delay_offsets;
  return is_offset && found != replica.entries.end() && found->second.is_int64() && gap.wanted.is_int64() &&
         found->second.get_int64() >= gap.wanted.get_int64();
}

wire::Command request_to_close(const MetadataGap& gap) {
  const MetadataKey& key = gap.key;
  if (key.table == MetadataTable::topics) return topic_request(gap);
  wire::Command request;
  if (gap.wanted.is_null() && key.table != MetadataTable::read_bans) {
    request = wire::make_request(request_code::kDeleteSubscriptiongroup);
    request.fields.add("groupName", key.group);
    request.fields.add("cleanOffset", key.table == MetadataTable::consumer_offsets ? "true" : "false");
  } else if (key.table == MetadataTable::groups) {
    request = wire::make_request(request_code::kUpdateAndCreateSubscriptiongroup);
    request.body = json::serialize(with_attribute_changes(gap));
  } else if (key.table == MetadataTable::request_modes) {
    request = wire::make_request(request_code::kSetMessageRequestMode);
    request.body = json::serialize(gap.wanted);
  } else if (key.table == MetadataTable::read_bans) {
    request = wire::make_request(request_code::kUpdateAndGetGroupForbidden);
    request.fields.add("group", key.group);
    request.fields.add("topic", key.topic);
    request.fields.add("readable", gap.wanted.is_null() ? "true" : "false");
  } else {
    request = wire::make_request(request_code::kUpdateConsumerOffset);
    request.fields.add("consumerGroup", key.group);
    request.fields.add("topic", key.topic);
    request.fields.add("queueId", key.index);
    request.fields.add("commitOffset", field_text(&gap.wanted));
  }
  return request;
}

wire::Command request_to_create_topics(std::span<const MetadataGap> gaps) {
  json::array topics;
  for (const MetadataGap& gap : gaps) topics.push_back(with_attribute_changes(gap));
  wire::Command request = wire::make_request(request_code::kUpdateAndCreateTopicList);
  request.body = json::serialize(json::object{{"topicConfigList", std::move(topics)}});
  return request;
}

std::string_view to_string(MetadataTable table) { return kTableSources.at(static_cast<std::size_t>(table)).name; }

std::string describe_keys(const std::set<MetadataKey>& keys) {
  constexpr std::size_t kExamplesMax = 3;
  std::vector<std::string> parts;
  for (const TableSource& source : kTableSources) {
    std::vector<std::string> examples;
    std::int64_t count = 0;
    for (auto key = keys.lower_bound({.table = source.table}); key != keys.end() && key->table == source.table; ++key) {
      if (std::cmp_less(count++, kExamplesMax)) examples.push_back(key_text(*key));
    }
    if (count == 0) continue;
    if (std::cmp_greater(count, kExamplesMax)) examples.emplace_back("...");
    parts.push_back(fmt::format("{} ({})", plural(count, source.name), fmt::join(examples, ", ")));
  }
  return fmt::format("{}", fmt::join(parts, " and "));
}

}  // namespace gantry::controller

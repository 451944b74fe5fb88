#include "kafka/client/admin_responses.h"

#include "net/endpoint.h"

namespace gantry::kafka {
namespace {

std::string text_or_empty(const char* text) { return text == nullptr ? "" : text; }

GroupMember to_group_member(const rd_kafka_MemberDescription_t* described) {
  GroupMember member;
  member.client_id = text_or_empty(rd_kafka_MemberDescription_client_id(described));
  const std::string host = text_or_empty(rd_kafka_MemberDescription_host(described));  // Java's "name/address"
  member.host = host.substr(host.rfind('/') + 1);
  member.instance_id = text_or_empty(rd_kafka_MemberDescription_group_instance_id(described));
  member.is_static = !member.instance_id.empty();
  if (const auto* assigned = rd_kafka_MemberAssignment_partitions(rd_kafka_MemberDescription_assignment(described))) {
    for (const auto& entry : items(assigned->elems, assigned->cnt))
      member.assignment.push_back({entry.topic, entry.partition});
  }
  return member;
}

}  // namespace

ClusterMetadata to_cluster_metadata(const Handle& handle, const rd_kafka_metadata_t& response) {
  ClusterMetadata metadata;
  if (char* id = rd_kafka_clusterid(handle.client(), /*timeout_ms=*/0)) {
    metadata.cluster_id = id;
    rd_kafka_mem_free(handle.client(), id);
  }
  metadata.reported_by = response.orig_broker_id;
  for (const auto& broker : items(response.brokers, response.broker_cnt))
    metadata.brokers[broker.id] = net::to_string(net::Endpoint{broker.host, static_cast<std::uint16_t>(broker.port)});
  // The connection to a bootstrap server has no broker id, but a name like "ssl://host:port/bootstrap".
  const std::string origin = "/" + text_or_empty(response.orig_broker_name);
  for (const auto& [id, address] : metadata.brokers) {
    if (metadata.reported_by < 0 && origin.contains("/" + address + "/")) metadata.reported_by = id;
  }
  for (const auto& topic : items(response.topics, response.topic_cnt)) {
    if (topic.partition_cnt <= 0) continue;  // it is being created or deleted
    auto& partitions = metadata.topics[topic.topic];
    partitions.resize(topic.partition_cnt);
    for (const auto& partition : items(topic.partitions, topic.partition_cnt)) {
      if (partition.id < 0 || partition.id >= topic.partition_cnt) continue;
      const bool preferred = partition.replica_cnt > 0 && partition.replicas[0] == partition.leader;
      partitions[partition.id] = {partition.leader, partition.replica_cnt, partition.isr_cnt, preferred};
    }
  }
  return metadata;
}

Result<Offsets> to_committed_offsets(const Handle& handle, rd_kafka_event_t* response) {
  std::size_t count = 0;
  const auto** groups =
      rd_kafka_ListConsumerGroupOffsets_result_groups(rd_kafka_event_ListConsumerGroupOffsets_result(response), &count);
  if (count != 1) return fail(Errc::corrupt, "the OffsetFetch response has {} groups instead of one", count);
  if (const auto* error = rd_kafka_group_result_error(groups[0]))
    return std::unexpected(handle.error_of(rd_kafka_error_code(error)));
  Offsets offsets;
  const auto* list = rd_kafka_group_result_partitions(groups[0]);
  if (list == nullptr) return offsets;
  for (const auto& entry : items(list->elems, list->cnt)) {
    if (entry.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      offsets[{entry.topic, entry.partition}] = std::unexpected(handle.error_of(entry.err));
    } else if (entry.offset >= 0) {
      offsets[{entry.topic, entry.partition}] = entry.offset;
    }
  }
  return offsets;
}

Offsets to_listed_offsets(rd_kafka_event_t* response) {
  std::size_t count = 0;
  const auto** results = rd_kafka_ListOffsets_result_infos(rd_kafka_event_ListOffsets_result(response), &count);
  Offsets offsets;
  for (const auto* result : items(results, count)) {
    const auto* entry = rd_kafka_ListOffsetsResultInfo_topic_partition(result);
    if (entry->err == RD_KAFKA_RESP_ERR_NO_ERROR && entry->offset >= 0)
      offsets[{entry->topic, entry->partition}] = entry->offset;
  }
  return offsets;
}

Result<GroupDescription> to_group_description(const Handle& handle, rd_kafka_event_t* response) {
  std::size_t count = 0;
  const auto** groups =
      rd_kafka_DescribeConsumerGroups_result_groups(rd_kafka_event_DescribeConsumerGroups_result(response), &count);
  if (count != 1) return fail(Errc::corrupt, "the DescribeGroups response has {} groups instead of one", count);
  const auto code = rd_kafka_error_code(rd_kafka_ConsumerGroupDescription_error(groups[0]));
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR && code != RD_KAFKA_RESP_ERR_GROUP_ID_NOT_FOUND)
    return std::unexpected(handle.error_of(code));
  // Brokers call a group "Dead" when the request is too old for its protocol, however many members it has.
  const auto state = rd_kafka_ConsumerGroupDescription_state(groups[0]);
  if (code == RD_KAFKA_RESP_ERR_GROUP_ID_NOT_FOUND || state == RD_KAFKA_CONSUMER_GROUP_STATE_DEAD) {
    return fail(Errc::not_found, "the group does not exist, or librdkafka {} cannot describe its protocol (KIP-1071)",
                library_version());
  }
  GroupDescription group;
  group.rebalancing = state != RD_KAFKA_CONSUMER_GROUP_STATE_STABLE && state != RD_KAFKA_CONSUMER_GROUP_STATE_EMPTY;
  group.assignor = text_or_empty(rd_kafka_ConsumerGroupDescription_partition_assignor(groups[0]));
  group.is_classic = rd_kafka_ConsumerGroupDescription_type(groups[0]) != RD_KAFKA_CONSUMER_GROUP_TYPE_CONSUMER;
  group.is_simple = rd_kafka_ConsumerGroupDescription_is_simple_consumer_group(groups[0]) != 0;
  for (std::size_t i = 0; i < rd_kafka_ConsumerGroupDescription_member_count(groups[0]); ++i)
    group.members.push_back(to_group_member(rd_kafka_ConsumerGroupDescription_member(groups[0], i)));
  return group;
}

Result<Properties> to_resource_config(const Handle& handle, rd_kafka_event_t* response) {
  std::size_t count = 0;
  const auto** resources =
      rd_kafka_DescribeConfigs_result_resources(rd_kafka_event_DescribeConfigs_result(response), &count);
  if (count != 1) return fail(Errc::corrupt, "the DescribeConfigs response has {} resources instead of one", count);
  const auto code = rd_kafka_ConfigResource_error(resources[0]);
  if (code == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED)
    return fail(Errc::permission_denied, "not authorized: grant DescribeConfigs on the topic");
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return std::unexpected(handle.error_of(code));
  const auto** entries = rd_kafka_ConfigResource_configs(resources[0], &count);
  Properties config;
  for (const auto* entry : items(entries, count))
    config[rd_kafka_ConfigEntry_name(entry)] = text_or_empty(rd_kafka_ConfigEntry_value(entry));
  return config;
}

Result<std::set<std::string>> to_group_names(const Handle& handle, rd_kafka_event_t* response) {
  const auto* result = rd_kafka_event_ListConsumerGroups_result(response);
  std::size_t count = 0;
  const auto** errors = rd_kafka_ListConsumerGroups_result_errors(result, &count);
  if (count > 0) return std::unexpected(handle.error_of(rd_kafka_error_code(errors[0])));
  const auto** groups = rd_kafka_ListConsumerGroups_result_valid(result, &count);
  std::set<std::string> names;
  for (const auto* group : items(groups, count)) names.insert(rd_kafka_ConsumerGroupListing_group_id(group));
  return names;
}

Result<Offsets> list_offsets(Handle& handle, std::span<const TopicPartition> partitions, std::int64_t which,
                             std::chrono::milliseconds timeout) {
  const PartitionList list = to_partition_list(partitions, which);
  const auto code = rd_kafka_offsets_for_times(handle.client(), list.get(), static_cast<int>(timeout.count()));
  handle.poll_errors();
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return std::unexpected(handle.error_of(code));
  Offsets offsets;
  for (const auto& entry : items(list->elems, list->cnt)) {
    Result<std::int64_t> offset = entry.offset;
    if (entry.err != RD_KAFKA_RESP_ERR_NO_ERROR) {
      offset = std::unexpected(handle.error_of(entry.err));
    } else if (entry.offset < 0) {
      offset = fail(Errc::unavailable, "the leader returned no offset");
    }
    offsets.emplace_hint(offsets.end(), TopicPartition{entry.topic, entry.partition}, std::move(offset));
  }
  return offsets;
}

}  // namespace gantry::kafka

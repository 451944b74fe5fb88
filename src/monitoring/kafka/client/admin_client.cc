#include "kafka/client/admin_client.h"

#include <algorithm>
#include <set>

#include "kafka/client/admin_responses.h"
#include "kafka/client/handle.h"

namespace gantry::kafka {
namespace {

constexpr std::size_t kRequestsInFlight = 64;
// librdkafka's timeout is never reached. run_requests has its own, which each response extends, and replaces the handle.
constexpr int kLibraryTimeoutMs = 3'600'000;

template <class T>
Result<void> store_in(Result<T>& place, Result<T> result) {
  place = std::move(result);
  if (!place) return std::unexpected(place.error());
  return {};
}

}  // namespace

bool is_retryable(const Error& error) {
  return error.code == Errc::timeout || error.code == Errc::unavailable || error.code == Errc::unauthenticated ||
         error.code == Errc::corrupt;
}

std::chrono::milliseconds AdminClient::request_timeout() const {
  return wait_ == Wait::briefly ? connection_.usual_response_time() : context_.timeouts.request;
}

void AdminClient::note_failure(const Error& error) {
  if (is_retryable(error)) connection_.replace_handle();
}

std::unexpected<Error> AdminClient::failed(int code) {
  handle().poll_errors();
  Error error = handle().error_of(static_cast<rd_kafka_resp_err_t>(code));
  note_failure(error);
  return std::unexpected(std::move(error));
}

Result<std::shared_ptr<const ClusterMetadata>> AdminClient::metadata() {
  // Another broker can serve it too, but many users must not all connect again after a short pause of this one.
  constexpr std::chrono::milliseconds kPauseMax{1'000};
  auto metadata =
      connection_.fresh_metadata(std::max(connection_.usual_response_time(), std::min(request_timeout(), kPauseMax)));
  ++progress_;
  return metadata;
}

std::vector<Result<void>> AdminClient::run_requests(std::size_t count, const Send& send, const Receive& receive) {
  if (count == 0) return {};
  std::vector<Result<void>> outcomes(count, connection_.connect());
  if (!outcomes.front()) return outcomes;
  const Owned<rd_kafka_AdminOptions_t, rd_kafka_AdminOptions_destroy> options(
      rd_kafka_AdminOptions_new(handle().client(), RD_KAFKA_ADMIN_OP_ANY));
  rd_kafka_AdminOptions_set_request_timeout(options.get(), kLibraryTimeoutMs, nullptr, 0);

  std::vector<bool> finished(count);
  std::size_t window = kRequestsInFlight;
  std::size_t sent = 0;
  std::size_t received = 0;
  auto deadline = Clock::now();
  while (received < count && !context_.cancelled) {
    for (; sent < count && sent - received < window; ++sent) {
      rd_kafka_AdminOptions_set_opaque(options.get(), &outcomes[sent]);
      send(sent, options.get());
      deadline = Clock::now() + request_timeout();
    }
    const Owned<rd_kafka_event_t, rd_kafka_event_destroy> response(rd_kafka_queue_poll(handle().queue(), kWaitSliceMs));
    if (!response) {
      if (sent == count && Clock::now() >= deadline) break;
      // Requests for an unresponsive coordinator must not keep the others from being sent.
      window = std::min(4 * window, count);
      continue;
    }
    const std::size_t index = static_cast<Result<void>*>(rd_kafka_event_opaque(response.get())) - outcomes.data();
    if (const auto code = rd_kafka_event_error(response.get())) {
      outcomes[index] = failed(code);
    } else {
      outcomes[index] = receive(index, response.get());
    }
    finished[index] = true;
    ++received;
    ++progress_;
    deadline = Clock::now() + request_timeout();
  }
  if (received == count) return outcomes;

  // This replaces the handle before its queue is polled again. Its pending requests point into `outcomes`.
  const auto timed_out = failed(RD_KAFKA_RESP_ERR__TIMED_OUT);
  ++progress_;
  for (std::size_t i = 0; i < count; ++i) {
    if (!finished[i]) outcomes[i] = timed_out;
  }
  return outcomes;
}

std::vector<Result<Offsets>> AdminClient::committed_offsets(const std::vector<CommitsRequest>& requests) {
  struct Part {
    std::size_t request;
    std::span<const TopicPartition> partitions;
  };
  std::vector<Part> parts;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    if (requests[i].partitions.empty()) parts.push_back({i, {}});
    for (const auto partitions : split_into_requests(requests[i].partitions)) parts.push_back({i, partitions});
  }
  const auto send = [&](std::size_t i, rd_kafka_AdminOptions_t* options) {
    PartitionList list;
    if (!parts[i].partitions.empty()) list = to_partition_list(parts[i].partitions, RD_KAFKA_OFFSET_INVALID);
    auto* request = rd_kafka_ListConsumerGroupOffsets_new(requests[parts[i].request].group.c_str(), list.get());
    rd_kafka_ListConsumerGroupOffsets(handle().client(), &request, 1, options, handle().queue());
    rd_kafka_ListConsumerGroupOffsets_destroy(request);
  };
  std::vector<Result<Offsets>> results(requests.size());
  const auto receive = [&](std::size_t i, rd_kafka_event_t* response) -> Result<void> {
    auto offsets = to_committed_offsets(handle(), response);
    if (!offsets) {
      note_failure(offsets.error());
      return std::unexpected(offsets.error());
    }
    results[parts[i].request]->merge(*offsets);
    return {};
  };
  const auto outcomes = run_requests(parts.size(), send, receive);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    if (!outcomes[i]) results[parts[i].request] = std::unexpected(outcomes[i].error());
  }
  return results;
}

Offsets AdminClient::log_offsets(const std::vector<TopicPartition>& partitions, LogEdge edge) {
  if (partitions.empty()) return {};
  const auto connected = connection_.connect();
  Offsets offsets;
  std::vector<TopicPartition> together;
  std::vector<TopicPartition> by_leader;
  for (const TopicPartition& partition : partitions) {
    if (!connected) {
      offsets[partition] = std::unexpected(connected.error());
    } else if (const std::int32_t leader = connection_.metadata().leader_of(partition); leader == kNoLeader) {
      offsets[partition] = fail(Errc::not_found, "the partition has no leader");
    } else {
      (unresponsive_.contains(leader) ? by_leader : together).push_back(partition);
    }
  }
  bool timed_out = false;
  for (const auto request : split_into_requests(together)) {
    if (!timed_out) {
      const auto outcome = read_offsets(request, edge, offsets);
      if (outcome) continue;
      timed_out = outcome.error().code == Errc::timeout;
    }
    by_leader.insert(by_leader.end(), request.begin(), request.end());
  }
  read_offsets_by_leader(by_leader, edge, offsets);
  return offsets;
}

Offsets AdminClient::stable_ends(const std::vector<TopicPartition>& partitions) {
  return list_committed(partitions, RD_KAFKA_OFFSET_SPEC_LATEST);
}

Offsets AdminClient::offsets_since(const std::vector<TopicPartition>& partitions, std::int64_t unix_ms) {
  return list_committed(partitions, unix_ms);
}

Offsets AdminClient::list_committed(const std::vector<TopicPartition>& partitions, std::int64_t which) {
  const auto requests = split_into_requests(partitions);
  const auto send = [&](std::size_t i, rd_kafka_AdminOptions_t* options) {
    rd_kafka_AdminOptions_set_isolation_level(options, RD_KAFKA_ISOLATION_LEVEL_READ_COMMITTED);
    const PartitionList list = to_partition_list(requests[i], which);
    rd_kafka_ListOffsets(handle().client(), list.get(), options, handle().queue());
  };
  Offsets offsets;
  run_requests(requests.size(), send, [&](std::size_t, rd_kafka_event_t* response) {
    offsets.merge(to_listed_offsets(response));
    return Result<void>();
  });
  return offsets;
}

Result<void> AdminClient::read_offsets(std::span<const TopicPartition> partitions, LogEdge edge, Offsets& offsets) {
  if (context_.cancelled) return fail(Errc::cancelled, "shutting down");
  const std::int64_t which = edge == LogEdge::start ? RD_KAFKA_OFFSET_BEGINNING : RD_KAFKA_OFFSET_END;
  auto read = list_offsets(handle(), partitions, which, request_timeout());
  ++progress_;
  if (!read) {
    note_failure(read.error());
    return std::unexpected(read.error());
  }
  for (const auto& [partition, offset] : *read) {
    if (!offset) note_failure(offset.error());
  }
  offsets.merge(*read);
  return {};
}

// One leader or topic makes a whole request fail, so these requests have one of each.
void AdminClient::read_offsets_by_leader(std::span<const TopicPartition> partitions, LogEdge edge, Offsets& offsets) {
  std::map<std::int32_t, std::map<std::string, std::vector<TopicPartition>>> leaders;
  for (const TopicPartition& partition : partitions)
    leaders[connection_.metadata().leader_of(partition)][partition.topic].push_back(partition);
  for (const auto& [leader, topics] : leaders) {
    const auto known = unresponsive_.find(leader);
    bool skip = known != unresponsive_.end() && Clock::now() < known->second.retry_at;
    if (!skip) unresponsive_.erase(leader);
    for (const auto& [topic, request] : topics) {
      const auto outcome =
          skip ? std::unexpected(unresponsive_.at(leader).error) : read_offsets(request, edge, offsets);
      if (outcome) continue;
      if (!skip && outcome.error().code == Errc::timeout) {
        skip = true;
        const auto pause = wait_ == Wait::briefly ? std::chrono::milliseconds(0) : context_.timeouts.request;
        unresponsive_[leader] = {outcome.error(), Clock::now() + pause};
      }
      const Error error = in_context(connection_.metadata().broker_name(leader), outcome.error());
      for (const TopicPartition& partition : request) offsets[partition] = std::unexpected(error);
    }
  }
}

std::vector<Result<GroupDescription>> AdminClient::describe_groups(const std::vector<std::string>& groups) {
  const auto send = [&](std::size_t i, rd_kafka_AdminOptions_t* options) {
    const char* name = groups[i].c_str();
    rd_kafka_DescribeConsumerGroups(handle().client(), &name, 1, options, handle().queue());
  };
  std::vector<Result<GroupDescription>> results(groups.size());
  const auto outcomes = run_requests(groups.size(), send, [&](std::size_t i, rd_kafka_event_t* response) {
    return store_in(results[i], to_group_description(handle(), response));
  });
  for (std::size_t i = 0; i < groups.size(); ++i) {
    if (!outcomes[i]) results[i] = std::unexpected(outcomes[i].error());
  }
  return results;
}

// Only the older of librdkafka's two calls returns these bytes. It takes one group or all, and asks every broker.
std::map<std::string, std::vector<std::string>> AdminClient::member_assignments(const std::set<std::string>& groups) {
  if (groups.empty() || !connection_.connect()) return {};
  constexpr int kUsualResponsesPerListing = 4;
  const auto timeout = std::min(kUsualResponsesPerListing * request_timeout(), context_.timeouts.request);
  const rd_kafka_group_list* raw = nullptr;
  rd_kafka_list_groups(handle().client(), groups.size() == 1 ? groups.begin()->c_str() : nullptr, &raw,
                       static_cast<int>(timeout.count()));
  const Owned<const rd_kafka_group_list, rd_kafka_group_list_destroy> list(raw);
  ++progress_;
  if (!list) return {};
  std::map<std::string, std::vector<std::string>> assignments;
  for (const auto& group : items(list->groups, list->group_cnt)) {
    if (!groups.contains(group.group) || group.state != std::string_view("Stable")) continue;
    for (const auto& member : items(group.members, group.member_cnt)) {
      const auto bytes = items(static_cast<const char*>(member.member_assignment), member.member_assignment_size);
      assignments[group.group].emplace_back(bytes.begin(), bytes.end());
    }
  }
  return assignments;
}

Result<GroupNames> AdminClient::list_groups() {
  if (auto connected = connection_.connect(); !connected) return std::unexpected(connected.error());
  // The newer rd_kafka_ListConsumerGroups leaves out KIP-1071 groups.
  const rd_kafka_group_list* raw = nullptr;
  const auto code = rd_kafka_list_groups(handle().client(), nullptr, &raw, static_cast<int>(request_timeout().count()));
  const Owned<const rd_kafka_group_list, rd_kafka_group_list_destroy> list(raw);
  ++progress_;
  GroupNames groups;
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) {
    if (auto failure = failed(code); !is_retryable(failure.error())) return failure;
    groups.complete = false;
  }
  if (!list) return groups;
  for (const auto& group : items(list->groups, list->group_cnt)) {
    groups.names.insert(group.group);
    if (group.state == std::string_view("Empty")) groups.empty.insert(group.group);
  }
  if (!groups.complete || connection_.metadata().brokers.size() == 1) return groups;
  // That call reports only the error of the last response. The newer one reports the error of every broker.
  auto confirmed = list_consumer_groups();
  groups.complete = confirmed.has_value();
  if (confirmed) groups.names.merge(*confirmed);
  return groups;
}

Result<std::set<std::string>> AdminClient::list_consumer_groups() {
  const auto send = [&](std::size_t, rd_kafka_AdminOptions_t* options) {
    rd_kafka_ListConsumerGroups(handle().client(), options, handle().queue());
  };
  Result<std::set<std::string>> names;
  const auto outcomes = run_requests(1, send, [&](std::size_t, rd_kafka_event_t* response) {
    return store_in(names, to_group_names(handle(), response));
  });
  if (!outcomes.front()) return std::unexpected(outcomes.front().error());
  return names;
}

std::vector<Result<Properties>> AdminClient::topic_configs(const std::vector<std::string>& topics) {
  return describe_configs(RD_KAFKA_RESOURCE_TOPIC, topics);
}

Result<Properties> AdminClient::broker_config(std::int32_t id) {
  return describe_configs(RD_KAFKA_RESOURCE_BROKER, {std::to_string(id)}).front();
}

std::vector<Result<Properties>> AdminClient::describe_configs(int type, const std::vector<std::string>& names) {
  const auto send = [&](std::size_t i, rd_kafka_AdminOptions_t* options) {
    auto* resource = rd_kafka_ConfigResource_new(static_cast<rd_kafka_ResourceType_t>(type), names[i].c_str());
    rd_kafka_DescribeConfigs(handle().client(), &resource, 1, options, handle().queue());
    rd_kafka_ConfigResource_destroy(resource);
  };
  std::vector<Result<Properties>> configs(names.size());
  const auto outcomes = run_requests(names.size(), send, [&](std::size_t i, rd_kafka_event_t* response) {
    return store_in(configs[i], to_resource_config(handle(), response));
  });
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (!outcomes[i]) configs[i] = std::unexpected(outcomes[i].error());
  }
  return configs;
}

}  // namespace gantry::kafka

#include "doctor/stranded_retries.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>

#include "base/shell_word.h"
#include "queueing/lite_topics.h"
#include "queueing/topic_names.h"
#include "rocketmq/admin.h"
#include "wire/bodies/heartbeat.h"
#include "wire/pop_receipt.h"

namespace gantry::doctor {
namespace {

using rocketmq::AdminQueries;
using RetriesByTopic = std::map<std::string, std::int64_t>;

constexpr std::chrono::seconds kRetrySearchTimeMax{20};

bool is_pop_retry_topic_of(const std::string& topic, const std::string& group) {
  return topic.starts_with(wire::pop_retry_topic_v1("", group)) ||
         topic.starts_with(wire::pop_retry_topic_v2("", group));
}

boost::asio::awaitable<Result<std::int64_t>> unread_in(AdminQueries& admin, std::string address, std::string group,
                                                       std::string topic) {
  const auto stats = co_await admin.topic_stats(address, topic);
  if (!stats && stats.error().code == Errc::not_found) co_return 0;  // Offsets can outlive their topic.
  if (!stats) co_return std::unexpected(stats.error());
  std::int64_t unread = 0;
  for (const auto& entry : stats->offset_table) {
    const auto committed = co_await admin.committed(address, group, entry.first);
    if (!committed) co_return std::unexpected(committed.error());
    const std::int64_t next = std::max(entry.second.min_offset, committed->value_or(0));
    unread += std::max<std::int64_t>(entry.second.max_offset - next, 0);
  }
  co_return unread;
}

// The group's POP retry topics on one broker that have unread messages.
boost::asio::awaitable<Result<RetriesByTopic>> due_retries(AdminQueries& admin, std::string address,
                                                           std::string group) {
  const auto topics = co_await admin.topics_of_group(address, group);
  if (!topics) co_return std::unexpected(topics.error());
  RetriesByTopic retries;
  for (const std::string& topic : *topics) {
    if (!is_pop_retry_topic_of(topic, group)) continue;
    const auto unread = co_await unread_in(admin, address, group, topic);
    if (!unread) co_return std::unexpected(unread.error());
    if (*unread > 0) retries[topic] = *unread;
  }
  co_return retries;
}

// Messages that consumers hold, or that wait for their retry delay. Empty if unknown: only Gantry's broker reports them.
boost::asio::awaitable<std::optional<std::int64_t>> invisible_messages(AdminQueries& admin, std::string address,
                                                                       std::string group) {
  const auto topics = co_await admin.topics_of_group(address, group);
  if (!topics) co_return std::nullopt;
  std::int64_t invisible = 0;
  for (const std::string& topic : *topics) {
    if (queueing::is_retry_topic(topic) || queueing::is_lite_queue(topic)) continue;
    const auto stats = co_await admin.consume_stats(address, group, topic);
    const bool is_reported = stats && stats->retry_messages.has_value();
    if (!is_reported) co_return std::nullopt;
    for (const auto& entry : stats->offset_table) invisible += entry.second.pop_in_flight.value_or(0);
  }
  co_return invisible;
}

std::string advice_on_stranded_retries(const std::string& group) {
  return fmt::format(
      "to deliver them, run gantry group create {} --unordered, and make the group ordered once gantry lag shows no "
      "retries and nothing in flight",
      as_shell_word(group));
}

boost::asio::awaitable<Result<Findings>> check_ordered_group(AdminQueries& admin, const MasterGroups& master,
                                                             std::string group) {
  const auto retries = co_await due_retries(admin, master.address, group);
  Findings findings;
  if (!retries) {
    if (retries.error().code == Errc::timeout || retries.error().code == Errc::unavailable)
      co_return std::unexpected(retries.error());
    findings.add(Findings::State::warning, "group " + group + " retries",
                 fmt::format("cannot be counted on {}: {}", master.name, retries.error().message));
    co_return findings;
  }
  // Remoting consumers ignore the group's setting, so they may be reading these retries.
  const auto members = master.members_of(group);
  const bool may_be_read = members && members->consume_type != wire::kConsumePop;
  for (const auto& [topic, count] : *retries) {
    findings.add(may_be_read ? Findings::State::warning : Findings::State::failed, "group " + group + " retries",
                 fmt::format("{} are stranded in {} on {}: the gRPC consumers of an ordered group do not read them",
                             count, topic, master.name),
                 advice_on_stranded_retries(group) + "; to drop them, run gantry topic delete " + as_shell_word(topic));
  }
  co_return findings;
}

}  // namespace

boost::asio::awaitable<void> check_stranded_retries(std::shared_ptr<rocketmq::Cluster> cluster,
                                                    const std::vector<MasterGroups>& masters, Findings& findings) {
  AdminQueries admin(cluster);
  std::vector<std::string> groups;
  std::vector<const MasterGroups*> brokers;  // of each of those
  for (const MasterGroups& master : masters) {
    for (const auto& [name, group] : master.groups) {
      if (!group.config.consume_message_orderly) continue;
      groups.push_back(name);
      brokers.push_back(&master);
    }
  }
  rocketmq::IndexedWork<Result<Findings>> check = [&](std::size_t i) {
    return check_ordered_group(admin, *brokers[i], groups[i]);
  };
  co_await check_groups(cluster->io(), "the retries", groups, std::move(check), findings);
}

boost::asio::awaitable<OrderingRisk> risk_of_ordering(std::shared_ptr<rocketmq::Cluster> cluster, std::string group) {
  AdminQueries admin(cluster, std::chrono::steady_clock::now() + kRetrySearchTimeMax);
  OrderingRisk risk;
  const auto masters = co_await admin.masters();
  if (!masters) co_return risk;
  std::int64_t due = 0, invisible = 0;
  bool is_complete = true;
  for (const auto& master : *masters) {
    const auto retries = co_await due_retries(admin, master.second, group);
    if (!retries) is_complete = false;
    for (const auto& entry : retries.value_or(RetriesByTopic())) due += entry.second;
    // What an ordered group has in flight is delivered again in place.
    const auto groups = co_await admin.groups(master.second);
    if (groups && groups->subscription_group_table.contains(group) &&
        groups->subscription_group_table.at(group).consume_message_orderly)
      continue;
    const auto held = co_await invisible_messages(admin, master.second, group);
    if (!held) is_complete = false;
    invisible += held.value_or(0);
  }
  if (due > 0) {
    risk.stranded = fmt::format("{} retries wait for group {}, and an ordered group never gets them", due, group);
  } else if (invisible > 0) {
    risk.stranded =
        fmt::format("{} messages of group {} are in flight or wait for a retry, which an ordered group may not get",
                    invisible, group);
  }
  if (!is_complete) {
    risk.unknown = fmt::format(
        "the brokers do not report every message of group {} that waits for a retry, which an ordered group would not "
        "get; run gantry doctor after the group's longest retry delay",
        group);
  }
  co_return risk;
}

}  // namespace gantry::doctor

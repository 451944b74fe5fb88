#include "rocketmq/cluster_groups.h"

#include "queueing/member_id.h"
#include "rocketmq/for_each.h"
#include "rocketmq/system_groups.h"

namespace gantry::rocketmq {
namespace {

boost::asio::awaitable<Result<wire::ConsumerConnection>> read_group_members(AdminQueries admin, std::string address,
                                                                            std::string group,
                                                                            std::optional<Error>& outage) {
  if (outage) co_return std::unexpected(*outage);
  auto members = co_await admin.consumer_connection(std::move(address), std::move(group));
  if (!members && (members.error().code == Errc::timeout || members.error().code == Errc::unavailable))
    outage = members.error();
  co_return members;
}

Result<void> add_broker_groups(const std::string& address, BrokerGroups& groups, ClusterGroups& all) {
  for (auto& [name, group] : groups) {
    if (!group.members && group.members.error().code != Errc::not_found)
      return std::unexpected(in_context("group " + name, group.members.error()));
    ClusterGroup& merged = all[name];
    ++merged.brokers;
    merged.retry_max_times = std::max(merged.retry_max_times, group.config.retry_max_times);
    if (group.members && !group.members->connection_set.empty()) merged.members[address] = std::move(*group.members);
  }
  return {};
}

}  // namespace

boost::asio::awaitable<Result<BrokerGroups>> read_broker_groups(std::shared_ptr<Cluster> cluster, std::string address) {
  AdminQueries admin(cluster);
  auto known = co_await admin.groups(address);
  if (!known) co_return std::unexpected(known.error());
  std::vector<std::string> names;
  for (const auto& [name, config] : known->subscription_group_table) {
    if (!is_system_group(name)) names.push_back(name);
  }
  std::optional<Error> outage;
  IndexedWork<Result<wire::ConsumerConnection>> read = [&](std::size_t i) {
    return read_group_members(admin, address, names[i], outage);
  };
  auto members = co_await for_each(cluster->io(), names.size(), kGroupsInFlightMax, std::move(read));
  BrokerGroups groups;
  for (std::size_t i = 0; i < names.size(); ++i)
    groups[names[i]] = {std::move(known->subscription_group_table.at(names[i])), std::move(members[i])};
  co_return groups;
}

std::set<std::string> ClusterGroup::client_ids() const {
  std::set<std::string> ids;
  for (const auto& [address, listed] : members) {
    for (const wire::Connection& member : listed.connection_set)
      ids.emplace(queueing::client_of_member(member.client_id));
  }
  return ids;
}

boost::asio::awaitable<Result<ClusterGroups>> read_cluster_groups(std::shared_ptr<Cluster> cluster) {
  AdminQueries admin(cluster);
  const auto masters = co_await admin.masters();
  if (!masters) co_return std::unexpected(masters.error());
  std::vector<boost::asio::awaitable<Result<BrokerGroups>>> reads;
  for (const auto& [name, address] : *masters) reads.push_back(read_broker_groups(cluster, address));
  auto brokers = co_await gather(cluster->io(), std::move(reads));
  ClusterGroups all;
  auto next = brokers.begin();
  for (const auto& [name, address] : *masters) {
    Result<BrokerGroups>& groups = *next++;
    if (!groups) co_return std::unexpected(groups.error());
    if (const auto added = add_broker_groups(address, *groups, all); !added) co_return std::unexpected(added.error());
  }
  co_return all;
}

}  // namespace gantry::rocketmq

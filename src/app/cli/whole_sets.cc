#include "cli/whole_sets.h"

#include <fmt/format.h>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstdio>

#include "controller/elections/broker_settings.h"
#include "rocketmq/admin.h"
#include "rocketmq/controller_client.h"
#include "rocketmq/gather.h"
#include "wire/broker_config.h"
#include "wire/codes.h"

namespace gantry::cli {
namespace {

constexpr std::chrono::seconds kSlaveWaitMax{15};  // Apache's slaves copy at least every 13 s.
constexpr std::chrono::milliseconds kSlavePollInterval{500};

// A name server lists a broker whose host has vanished for two more minutes, and another broker can get its address
// sooner. Returns that other broker's description, or an empty text. A broker that denies its settings to this user is
// taken for the listed one.
boost::asio::awaitable<Result<std::string>> other_broker_at(rocketmq::Cluster& cluster, const wire::ClusterInfo& info,
                                                            std::string name, std::string address) {
  wire::Command request = wire::make_request(wire::request_code::kGetBrokerConfig);
  request.fields.add("bname", name);  // A proxy serves several brokers at one address.
  const auto response = co_await cluster.call(std::move(address), std::move(request));
  if (!response) co_return std::unexpected(response.error());
  const auto settings = controller::broker_profile_of(*response).settings;
  if (!settings || settings->broker_name.empty()) co_return std::string();
  const auto listed = info.cluster_addr_table.find(settings->cluster_name);
  if (settings->broker_name == name && listed != info.cluster_addr_table.end() &&
      std::ranges::contains(listed->second, name))
    co_return std::string();
  co_return fmt::format("broker {:?} of cluster {:?}", settings->broker_name, settings->cluster_name);
}

boost::asio::awaitable<bool> replica_runs(rocketmq::Cluster& cluster, const wire::ClusterInfo& info, std::string name,
                                          std::string address) {
  const auto other = co_await other_broker_at(cluster, info, std::move(name), std::move(address));
  co_return other && other->empty();
}

boost::asio::awaitable<Result<void>> confirm_master(rocketmq::Cluster& cluster, const wire::ClusterInfo& info,
                                                    std::string name, std::string address) {
  const auto other = co_await other_broker_at(cluster, info, name, address);
  // The command itself reports a master that does not respond.
  if (!other || other->empty()) co_return Result<void>{};
  co_return fail(Errc::unavailable,
                 "the name servers list {} as the master of {}, but {} runs there; nothing was changed; try again "
                 "once they have dropped that address, which takes about two minutes",
                 address, name, *other);
}

boost::asio::awaitable<std::vector<Slave>> running_slaves(std::shared_ptr<rocketmq::Cluster> cluster,
                                                          std::set<std::string> brokers) {
  std::vector<Slave> slaves;
  rocketmq::AdminQueries admin(cluster);
  const auto info = co_await admin.cluster_info();
  if (!info) co_return slaves;
  for (const auto& [name, set] : info->broker_addr_table) {
    const std::string* master = rocketmq::master_of(set);
    if (master == nullptr || (!brokers.empty() && !brokers.contains(name))) continue;
    for (const auto& [id, address] : set.broker_addrs) {
      if (address == *master) continue;
      const bool runs = co_await replica_runs(*cluster, *info, name, address);
      if (runs) slaves.push_back({name, address, *master});
    }
  }
  co_return slaves;
}

// The name servers forget a replica that is down, but the controllers do not. Empty for a set without controllers.
boost::asio::awaitable<Result<std::set<std::string>>> members_at_controllers(rocketmq::Cluster& cluster,
                                                                             std::string broker, std::string master) {
  std::set<std::string> addresses;
  wire::Command request = wire::make_request(wire::request_code::kGetBrokerConfig);
  const auto response = co_await cluster.call_ok(master, std::move(request));
  if (!response) co_return std::unexpected(response.error());
  const wire::BrokerConfig settings(response->body);
  if (!settings.uses_controller()) co_return addresses;
  std::string endpoints(settings.value("controllerAddr"));
  const auto client = rocketmq::ControllerClient::create(
      cluster.io(),
      {.endpoints = std::move(endpoints), .credentials = cluster.config().credentials, .tls = cluster.config().tls});
  if (!client) co_return std::unexpected(client.error());
  wire::BrokerNames names{broker};
  std::string any_leader;
  const auto sets = co_await (*client)->sync_state_data(std::move(names), std::move(any_leader));
  (*client)->stop();
  if (!sets) co_return std::unexpected(sets.error().error);
  const auto found = sets->replicas_info_table.find(broker);
  if (found == sets->replicas_info_table.end()) co_return fail(Errc::not_found, "the controllers do not know it");
  for (const auto& member : found->second.in_sync_replicas) addresses.insert(member.broker_address);
  for (const auto& member : found->second.not_in_sync_replicas) addresses.insert(member.broker_address);
  co_return addresses;
}

// Adds the set's running slaves to `slaves`, and returns what would keep a deletion from its other replicas. The
// controllers keep a replica's address for ever, so their list only shows who is missing.
boost::asio::awaitable<std::vector<std::string>> find_slaves(rocketmq::Cluster& cluster, const wire::ClusterInfo& info,
                                                             std::string name, std::set<std::string>& slaves) {
  std::vector<std::string> obstacles;
  std::set<std::string> missing;
  const wire::BrokerData& set = info.broker_addr_table.at(name);
  const std::string* master = rocketmq::master_of(set);
  if (master != nullptr) {
    auto members = co_await members_at_controllers(cluster, name, *master);
    if (members) missing = std::move(*members);
    if (!members)
      obstacles.push_back(fmt::format("the replicas of {} cannot be listed: {}", name, members.error().message));
    missing.erase(*master);
  } else {
    obstacles.push_back(fmt::format("broker {} has no master", name));
  }
  for (const auto& [id, address] : set.broker_addrs) {
    if (master != nullptr && address == *master) continue;
    if (co_await replica_runs(cluster, info, name, address)) {
      slaves.insert(address);
      missing.erase(address);
    } else {
      missing.insert(address);
    }
  }
  for (const std::string& address : missing)
    obstacles.push_back(fmt::format("replica {} of {} is down", address, name));
  co_return obstacles;
}

}  // namespace

boost::asio::awaitable<Result<void>> confirm_masters(std::shared_ptr<rocketmq::Cluster> cluster,
                                                     std::set<std::string> brokers) {
  rocketmq::AdminQueries admin(cluster);
  const auto info = co_await admin.cluster_info();
  if (!info) co_return std::unexpected(info.error());
  std::vector<boost::asio::awaitable<Result<void>>> checks;
  for (const auto& [name, set] : info->broker_addr_table) {
    const std::string* master = rocketmq::master_of(set);
    if (master != nullptr && (brokers.empty() || brokers.contains(name)))
      checks.push_back(confirm_master(*cluster, *info, name, *master));
  }
  for (const Result<void>& confirmed : co_await rocketmq::gather(cluster->io(), std::move(checks))) {
    if (!confirmed) co_return confirmed;
  }
  co_return Result<void>{};
}

boost::asio::awaitable<void> wait_for_slaves(std::shared_ptr<rocketmq::Cluster> cluster, std::set<std::string> brokers,
                                             std::function<boost::asio::awaitable<bool>(Slave)> has_change) {
  const auto deadline = std::chrono::steady_clock::now() + kSlaveWaitMax;
  const std::vector<Slave> slaves = co_await running_slaves(cluster, std::move(brokers));
  boost::asio::steady_timer timer(cluster->io());
  for (const Slave& slave : slaves) {
    bool is_copied = co_await has_change(slave);
    while (!is_copied && std::chrono::steady_clock::now() + kSlavePollInterval < deadline) {
      timer.expires_after(kSlavePollInterval);
      co_await timer.async_wait(boost::asio::use_awaitable);
      is_copied = co_await has_change(slave);
    }
    if (!is_copied) {
      fmt::print(stderr, "warning: slave {} of {} has not copied the change yet, so a failover would undo it\n",
                 slave.address, slave.broker);
    }
  }
}

boost::asio::awaitable<Result<std::set<std::string>>> slaves_for_deletion(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                          std::set<std::string> brokers,
                                                                          bool is_forced) {
  rocketmq::AdminQueries admin(cluster);
  const auto info = co_await admin.cluster_info();
  if (!info) co_return std::unexpected(info.error());
  std::set<std::string> slaves;
  for (const auto& [name, set] : info->broker_addr_table) {
    if (!brokers.empty() && !brokers.contains(name)) continue;
    const std::vector<std::string> obstacles = co_await find_slaves(*cluster, *info, name, slaves);
    for (const std::string& obstacle : obstacles) {
      if (!is_forced) {
        co_return fail(Errc::unavailable,
                       "{}; a replica that misses a deletion brings the data back as the master; --force accepts that",
                       obstacle);
      }
      fmt::print(stderr, "warning: {}, so the deleted data can return after a failover\n", obstacle);
    }
  }
  co_return slaves;
}

boost::asio::awaitable<Result<void>> send_to_slaves(std::shared_ptr<rocketmq::Cluster> cluster,
                                                    std::set<std::string> slaves, wire::Command request) {
  Result<void> result;
  for (const std::string& address : slaves) {
    const auto response = co_await cluster->call_ok(address, request);
    if (!response && result)
      result = fail(response.error().code, "{}; repeat the command with --force", response.error().message);
  }
  co_return result;
}

}  // namespace gantry::cli

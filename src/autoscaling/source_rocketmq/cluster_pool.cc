#include "source_rocketmq/cluster_pool.h"

#include <algorithm>

#include "lag/rocketmq_lag.h"
#include "net/memory_limit.h"
#include "source_rocketmq/marked_lag.h"
#include "triggers/user_limit.h"

namespace gantry::source_rocketmq {
namespace {

constexpr std::size_t kUserBytesMax = 1 << 20;  // With TLS and many brokers. With one and no TLS, it is 33 KiB.

void disconnect(const PooledCluster& pooled) {
  pooled.lag->stop();
  pooled.arrivals->stop();
  pooled.cluster->stop();
}

wire::Credentials keys_of(const ClusterAddress& address) {
  wire::Credentials keys;
  keys.access_key = address.access_key;
  keys.secret_key = address.secret_key;
  return keys;
}

}  // namespace

Result<PooledCluster> ClusterPool::get(const ClusterAddress& address) {
  const auto now = std::chrono::steady_clock::now();
  ClusterAddress key = address;
  if (!key.credentials.empty()) key.access_key = key.secret_key = "";
  if (auto found = clusters_.find(key); found != clusters_.end()) {
    Entry& entry = found->second;
    entry.used_at = now;
    if (entry.access_key != address.access_key || entry.secret_key != address.secret_key) {
      entry.access_key = address.access_key;
      entry.secret_key = address.secret_key;
      entry.pooled.cluster->rotate(keys_of(address));
    }
    return entry.pooled;
  }
  close_idle(now);
  if (!has_room_for_user()) return triggers::no_room_for_user("RocketMQ", clusters_.size());
  if (address.tls && !config_.tls)
    return fail(Errc::invalid_argument, "tls: the scaler has no TLS settings for RocketMQ clusters");
  rocketmq::ClusterConfig config;
  config.name_servers = address.name_servers;
  config.namespace_v2 = address.namespace_v2;
  if (address.tls) config.tls = config_.tls;
  if (!address.access_key.empty()) config.credentials = keys_of(address);
  config.connect_timeout = config_.connect_timeout;
  config.request_timeout = config_.request_timeout;
  auto cluster = rocketmq::Cluster::create(io_, std::move(config));
  if (!cluster) return std::unexpected(cluster.error());
  lag::RocketmqLagConfig reading;
  reading.timeout = config_.reading_timeout;
  reading.is_server = reading.for_triggers = true;
  reading.retired_brokers = config_.retired_brokers;
  auto source = std::make_shared<triggers::MarkedLag>(std::make_shared<lag::RocketmqLag>(*cluster, reading),
                                                      config_.persistent_after);
  PooledCluster pooled{
      *cluster,
      std::make_shared<triggers::LagCache>(io_, std::move(source), config_.reading_max_age,
                                           triggers::LagCache::ReadAhead::on, config_.request_timeout / 2),
      std::make_shared<ArrivalPolls>(io_, *cluster), std::make_shared<lag::LatestReports>(*cluster)};
  clusters_.emplace(std::move(key), Entry{pooled, address.access_key, address.secret_key, now});
  return pooled;
}

// As many users as would fit at their largest always do. Further ones get what the process has really left, except for
// a quarter of the limit, which readings and the other sources need.
bool ClusterPool::has_room_for_user() const {
  if (clusters_.empty()) return true;
  if (clusters_.size() >= triggers::kUsersMax) return false;
  const std::size_t limit = net::memory_limit_bytes();
  if (clusters_.size() < std::max(limit / kUserBytesMax, config_.clusters_min)) return !net::is_memory_nearly_full();
  const auto is_connecting = [&](const auto& entry) { return !entry.second.pooled.lag->knows_a_lag(); };
  const auto connecting = static_cast<std::size_t>(std::ranges::count_if(clusters_, is_connecting));
  return !net::is_memory_nearly_full((limit / 4) + (connecting * kUserBytesMax));
}

void ClusterPool::close_idle(std::chrono::steady_clock::time_point now) {
  std::erase_if(clusters_, [&](const auto& entry) {
    if (now - entry.second.used_at < config_.idle_after) return false;
    disconnect(entry.second.pooled);
    return true;
  });
}

void ClusterPool::stop() {
  for (const auto& [address, entry] : clusters_) disconnect(entry.pooled);
  clusters_.clear();
}

}  // namespace gantry::source_rocketmq

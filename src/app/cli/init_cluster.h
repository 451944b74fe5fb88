// The connection of `gantry init` to RocketMQ or Kafka, and how the scaler can make the same one.
#pragma once

#include "cli/init_run.h"
#include "cli/installed_scaler.h"
#include "init/live_group.h"

namespace gantry::cli {

class InitCluster {
 public:
  // The arguments must outlive this object. Warnings are appended to `warnings`.
  InitCluster(const InitOptions& options, const std::optional<InstalledScaler>& scaler,
              std::vector<std::string>& warnings)
      : options_(options), scaler_(scaler), warnings_(warnings) {}

  // Sends no request yet.
  Result<init::ClusterAccess> connect(const std::string& object_namespace);
  std::unique_ptr<init::LiveGroup> open(const std::string& group);
  void close();  // Call it before the groups are destroyed.

  // Adds what to do about a failed request. `brokers` are those that the cluster has named.
  Error with_remedy(Error error, const std::set<std::string>& brokers) const;
  void warn_of_unreachable(const std::set<std::string>& brokers);

 private:
  Result<void> connect_to_rocketmq(const std::string& object_namespace);
  Result<void> connect_to_kafka(const std::string& object_namespace);
  Result<void> set_addresses(const std::string& used, char separator);
  void set_credentials(bool needed, const char* default_name);
  std::string closed_ports(std::set<std::string> addresses) const;

  const InitOptions& options_;
  const std::optional<InstalledScaler>& scaler_;
  std::vector<std::string>& warnings_;
  init::ClusterAccess access_;
  boost::asio::io_context io_{1};
  std::shared_ptr<rocketmq::Cluster> rocketmq_;  // null for Kafka
  kafka::ConnectionSettings kafka_;
};

}  // namespace gantry::cli

// The connection of `gantry init` to RocketMQ or Kafka, and how the scaler can make the same one.
#pragma once

#include "cli/init_run.h"
#include "cli/installed_scaler.h"
#include "cli/sources.h"
#include "init/live_cluster.h"

namespace gantry::cli {

class InitCluster {
 public:
  // The arguments must outlive this object. Warnings are appended to `warnings`.
  InitCluster(const InitOptions& options, const std::optional<InstalledScaler>& scaler,
              std::vector<std::string>& warnings)
      : options_(options), scaler_(scaler), warnings_(warnings) {}
  ~InitCluster();
  InitCluster(const InitCluster&) = delete;
  InitCluster& operator=(const InitCluster&) = delete;

  // Sends no request yet. The scaler's credentials must be allowed in one of the namespaces.
  Result<init::ClusterAccess> connect(const std::vector<std::string>& object_namespaces);

  // These need a connection.
  init::LiveCluster& live() const { return *live_; }
  Result<void> check_credentials(const std::string& object_namespace) const;
  // Validates the trigger's options as the scaler will.
  Result<void> check_trigger(const init::Request& request, const init::Proposal& proposal);
  // Whether the group can get a valid trigger.
  Result<void> check_group(const init::Request& request, const init::GroupFacts& facts);
  Error with_remedy(Error error) const;  // for a failed request
  void warn_of_unreachable();

  void warn(std::string text);  // once, and not if it is empty
  const triggers::SourceTable& sources() const { return sources_; }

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
  triggers::TriggerDefinition kafka_login_;  // for which the scaler's credentials are looked up
  std::unique_ptr<init::LiveCluster> live_;
  triggers::SourceTable sources_ = trigger_sources({});
};

}  // namespace gantry::cli

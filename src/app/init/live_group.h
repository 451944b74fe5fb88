// One consumer group with a client of its own, as a trigger describes it. Every call blocks.
#pragma once

#include "init/live_cluster.h"

namespace gantry::init {

class LiveGroup {
 public:
  LiveGroup(std::unique_ptr<LiveCluster> cluster, std::string group)
      : cluster_(std::move(cluster)), group_(std::move(group)) {}

  // These are as in LiveCluster, but a broadcasting group is an error.
  Result<GroupFacts> inspect(Topics topics) {
    Result<GroupFacts> facts = std::move(cluster_->inspect({{group_, std::move(topics)}})[0]);
    if (const auto valid = facts.and_then(&GroupFacts::check_shares_queues); !valid)
      return std::unexpected(valid.error());
    return facts;
  }
  std::set<std::string> broker_addresses() { return cluster_->broker_addresses(); }

  // The processes of every group in the cluster. Fails if some groups cannot be read.
  Result<GroupProcesses> read_all_processes() {
    const auto listed = cluster_->read_members();
    if (!listed) return std::unexpected(listed.error());
    if (!listed->denied.empty()) return std::unexpected(listed->first_denial());
    return processes_of(listed->members);
  }

 private:
  std::unique_ptr<LiveCluster> cluster_;
  std::string group_;
};

inline std::unique_ptr<LiveGroup> rocketmq_group(std::shared_ptr<rocketmq::Cluster> cluster, std::string group) {
  return std::make_unique<LiveGroup>(rocketmq_cluster(std::move(cluster)), std::move(group));
}

inline std::unique_ptr<LiveGroup> kafka_group(kafka::ConnectionSettings settings, std::string group) {
  return std::make_unique<LiveGroup>(kafka_cluster(std::move(settings)), std::move(group));
}

}  // namespace gantry::init

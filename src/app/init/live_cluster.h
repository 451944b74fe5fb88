// Reads the consumer groups of a RocketMQ or Kafka cluster over one client, and changes nothing there. Every call blocks.
#pragma once

#include <chrono>
#include <memory>

#include "init/group_facts.h"
#include "init/siblings.h"
#include "kafka/config/connection_settings.h"
#include "rocketmq/cluster.h"

namespace gantry::init {

struct GroupQuery {
  std::string group;
  Topics topics{};  // empty: all that the group consumes
};

struct TimedReadings {
  Readings readings;
  std::chrono::steady_clock::time_point started_at;
};

class LiveCluster {
 public:
  virtual ~LiveCluster() = default;

  // One result for each query. It fails if the group broadcasts, or a lag is unknown: the facts would be incomplete.
  virtual std::vector<Result<GroupFacts>> inspect(const std::vector<GroupQuery>& queries) = 0;

  // The offsets and consumers of each inspected group.
  virtual std::vector<TimedReadings> read(const std::vector<const GroupFacts*>& groups) = 0;

  // Every group, also one without members. Fails if some groups cannot be read.
  virtual Result<GroupMembers> read_members() = 0;

  // "host:port" of the brokers that the cluster has named so far, also in a call that failed.
  virtual std::set<std::string> broker_addresses() = 0;
};

// Runs the cluster's io_context during its calls.
std::unique_ptr<LiveCluster> rocketmq_cluster(std::shared_ptr<rocketmq::Cluster> cluster);
// Stops the cluster, and lets its requests end while the objects that sent them still exist.
void close(rocketmq::Cluster& cluster);

std::unique_ptr<LiveCluster> kafka_cluster(kafka::ConnectionSettings settings);

}  // namespace gantry::init

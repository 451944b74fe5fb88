// Reads a consumer group of a RocketMQ or Kafka cluster, and changes nothing there. Every call blocks.
#pragma once

#include <memory>

#include "init/group_facts.h"
#include "init/siblings.h"
#include "kafka/config/connection_settings.h"
#include "rocketmq/cluster.h"

namespace gantry::init {

class LiveGroup {
 public:
  virtual ~LiveGroup() = default;

  // With no `topics`, inspects all that the group consumes. Fails if the group broadcasts, or a lag is unknown: the
  // facts would be incomplete.
  virtual Result<GroupFacts> inspect(Topics topics) = 0;

  // The offsets and consumers of the topics that were last inspected.
  virtual Readings read() = 0;

  // The processes of every group in the cluster. Fails if some groups cannot be read.
  virtual Result<GroupProcesses> read_all_processes() = 0;

  // "host:port" of the brokers that the cluster has named so far, also in a call that failed.
  virtual std::set<std::string> broker_addresses() = 0;
};

// Runs the cluster's io_context during its calls.
std::unique_ptr<LiveGroup> rocketmq_group(std::shared_ptr<rocketmq::Cluster> cluster, std::string group);
// Stops the cluster, and lets its requests end while the objects that sent them still exist.
void close(rocketmq::Cluster& cluster);

std::unique_ptr<LiveGroup> kafka_group(kafka::ConnectionSettings settings, std::string group);

}  // namespace gantry::init

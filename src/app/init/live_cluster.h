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

struct ListedGroups {
  GroupMembers members;                 // of every group that can be read, also one without members
  std::map<std::string, Error> denied;  // the groups that the user may not read

  // `denied` must not be empty.
  Error first_denial() const { return in_context("group " + denied.begin()->first, denied.begin()->second); }
};

class LiveCluster {
 public:
  virtual ~LiveCluster() = default;

  // One result for each query. It fails if a lag is unknown: the facts would be incomplete.
  virtual std::vector<Result<GroupFacts>> inspect(const std::vector<GroupQuery>& queries) = 0;

  // The offsets and consumers of each inspected group.
  virtual std::vector<TimedReadings> read(const std::vector<const GroupFacts*>& groups) = 0;

  // Fails if some groups cannot be read for another reason than a missing permission.
  virtual Result<ListedGroups> read_members() = 0;

  // One result for each group: whether it has committed offsets. It fails for a kind of group whose lag is unreadable.
  virtual std::vector<Result<bool>> have_offsets(const std::vector<std::string>& groups) = 0;

  // "host:port" of the brokers that the cluster has named so far, also in a call that failed.
  virtual std::set<std::string> broker_addresses() = 0;
};

// The readings of this many groups are held at once, which bounds the memory for a whole cluster.
inline constexpr std::size_t kGroupsPerBatchMax = 128;

// Runs the cluster's io_context during its calls.
std::unique_ptr<LiveCluster> rocketmq_cluster(std::shared_ptr<rocketmq::Cluster> cluster);
// Stops the cluster, and lets its requests end while the objects that sent them still exist.
void close(rocketmq::Cluster& cluster);

std::unique_ptr<LiveCluster> kafka_cluster(kafka::ConnectionSettings settings);

}  // namespace gantry::init

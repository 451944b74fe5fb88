// Lists the groups of a RocketMQ cluster with single cycles of the exporter's reader. Use it on the thread of the
// cluster's io_context.
#pragma once

#include "exporter/cluster_reader.h"
#include "exporter/list/group_list.h"
#include "exporter/readings.h"
#include "net/scope.h"

namespace gantry::exporter {

class ClusterLister {
 public:
  // What a cycle of the exporter would postpone gets this long. After that it is an estimate, a lower bound or unknown.
  static constexpr std::chrono::seconds kSingleRunTime{60};

  // `topics` narrows the list to the groups that consume them, and to their lag there. It may be empty.
  ClusterLister(const std::shared_ptr<rocketmq::Cluster>& cluster, Config config, std::set<std::string> topics);

  // A group that cannot be read is listed as unknown. Fails if no broker can be read, or if a topic does not exist.
  boost::asio::awaitable<Result<GroupList>> read();

  // Ends the readings of slow brokers. Await it before destroying the lister.
  boost::asio::awaitable<void> stop();

 private:
  Config config_;
  std::set<std::string> topics_;
  Memory memory_;
  ClusterReader reader_;
  net::Scope scope_;
};

}  // namespace gantry::exporter

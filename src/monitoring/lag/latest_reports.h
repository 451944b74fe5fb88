// Keeps the last report of each member of the groups that are being read, and refreshes them in the background: once
// for each reading, and just before it if the readings are regular. Use it on the thread of the cluster's io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <map>
#include <memory>
#include <string>

#include "lag/member_state.h"
#include "rocketmq/cluster.h"

namespace gantry::lag {

class LatestReports {
 public:
  explicit LatestReports(std::shared_ptr<rocketmq::Cluster> cluster) : cluster_(std::move(cluster)) {}

  // Counts a reading of `subject`, such as a topic, in the query's group. The result changes as reports arrive. Of their
  // properties, the reports keep only those that describe held messages and name servers.
  boost::asio::awaitable<std::shared_ptr<const GroupReports>> read(std::string subject, rocketmq::ReportQuery query,
                                                                   ReportWait wait);

 private:
  class Group;

  std::shared_ptr<rocketmq::Cluster> cluster_;
  std::map<std::pair<std::string, std::string>, std::shared_ptr<Group>> groups_;  // By group and subject.
};

}  // namespace gantry::lag

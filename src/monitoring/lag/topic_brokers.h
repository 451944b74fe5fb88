// Finds the brokers that hold a topic's messages. The route is not enough: a name server drops a dead broker at once,
// while its backlog is still on its disk. So a broker that is known from elsewhere counts as missing until it returns
// to the route, or reports that it does not have the topic. Use it on the thread of the cluster's io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "lag/source.h"
#include "rocketmq/admin.h"

namespace gantry::lag {

struct TopicBroker {
  std::string name;
  std::string address;  // Of the master, or else of a slave. Empty if the broker is missing.
  bool is_slave = false;
  std::int32_t read_queues = 0;
  std::string why_missing;
  bool is_readable = true;   // The topic's permission lets consumers read.
  bool is_disputed = false;  // The name servers list different masters.

  bool operator==(const TopicBroker&) const = default;
};

class TopicBrokers {
 public:
  // A missing broker is forgotten after `remember_for`, unless a query expects it.
  TopicBrokers(std::shared_ptr<rocketmq::Cluster> cluster, std::chrono::seconds remember_for)
      : cluster_(std::move(cluster)), remember_for_(remember_for) {}

  // Errors: those of the name servers; not_found if no broker has or had the topic.
  // Sets `disagreement` to how the name servers' routes differ.
  boost::asio::awaitable<Result<std::vector<TopicBroker>>> find(LagQuery query, rocketmq::Deadline deadline,
                                                                std::string& disagreement);

 private:
  using LastSeen = std::map<std::string, std::chrono::steady_clock::time_point>;
  using SeenByTopic = std::map<std::string, LastSeen>;

  boost::asio::awaitable<Result<std::vector<TopicBroker>>> find_light_queue(rocketmq::AdminQueries admin,
                                                                            std::string topic);
  // Evidence of an outage that began before the first reading.
  boost::asio::awaitable<std::set<std::string>> unrouted_slaves(rocketmq::AdminQueries admin);
  boost::asio::awaitable<void> find_assigned(rocketmq::AdminQueries admin, std::string address, LagQuery query);
  boost::asio::awaitable<std::vector<TopicBroker>> confirm_missing(rocketmq::AdminQueries admin, LagQuery query,
                                                                   std::set<std::string> names);

  std::shared_ptr<rocketmq::Cluster> cluster_;
  std::chrono::seconds remember_for_;
  std::shared_ptr<SeenByTopic> shared_seen_ = std::make_shared<SeenByTopic>();  // Reports can outlive this object.
  SeenByTopic& seen_ = *shared_seen_;
};

// Light message queues (LMQ) have one queue on each broker that enables them, and no route.
inline bool is_light_queue(std::string_view topic) { return topic.starts_with("%LMQ%"); }

// The queues that a consumer holds. None if it uses other name servers: behind a proxy, it may read other clusters too.
std::vector<rocketmq::MessageQueue> queues_in_cluster(const wire::ConsumerRunningInfo& consumer,
                                                      const std::vector<std::string>& name_servers);

}  // namespace gantry::lag

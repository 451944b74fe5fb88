// Finds the brokers that hold a topic's messages. The route is not enough: a name server drops a dead broker at once,
// while its backlog is still on its disk. So a broker that is known from elsewhere counts as missing until it returns
// to the route, or reports that it does not have the topic. Use it on the thread of the cluster's io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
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
  // Whether producers may send to it. Empty if it is in no route, or the name servers leave a doubt.
  std::optional<bool> is_writable{};

  bool operator==(const TopicBroker&) const = default;
};

// What the search for a topic's brokers has shown besides them.
struct RouteNotes {
  std::string disagreement;                // How the name servers' routes differ.
  std::vector<std::string> without_topic;  // Expected brokers whose masters do not have the topic.
};

class TopicBrokers {
 public:
  // A missing broker is forgotten after `remember_for`, unless a query expects it. A `retired` one is never missing.
  TopicBrokers(std::shared_ptr<rocketmq::Cluster> cluster, std::chrono::seconds remember_for,
               std::set<std::string> retired)
      : cluster_(std::move(cluster)), remember_for_(remember_for), retired_(std::move(retired)) {}

  bool is_retired(const std::string& broker) const { return retired_.contains(broker); }

  // Errors: those of the name servers; not_found if no broker has or had the topic.
  boost::asio::awaitable<Result<std::vector<TopicBroker>>> find(LagQuery query, rocketmq::Deadline deadline,
                                                                RouteNotes& notes);

 private:
  using LastSeen = std::map<std::string, std::chrono::steady_clock::time_point>;
  using SeenByTopic = std::map<std::string, LastSeen>;

  boost::asio::awaitable<Result<std::vector<TopicBroker>>> find_light_queue(rocketmq::AdminQueries admin,
                                                                            std::string topic);
  // Evidence of an outage that began before the first reading.
  boost::asio::awaitable<std::set<std::string>> unrouted_slaves(rocketmq::AdminQueries admin);
  boost::asio::awaitable<void> find_assigned(rocketmq::AdminQueries admin, std::string address, LagQuery query);
  boost::asio::awaitable<std::vector<TopicBroker>> confirm_missing(rocketmq::AdminQueries admin, LagQuery query,
                                                                   std::set<std::string> names, RouteNotes& notes);

  std::shared_ptr<rocketmq::Cluster> cluster_;
  std::chrono::seconds remember_for_;
  std::set<std::string> retired_;
  std::shared_ptr<SeenByTopic> shared_seen_ = std::make_shared<SeenByTopic>();  // Reports can outlive this object.
  SeenByTopic& seen_ = *shared_seen_;
};

// Light message queues (LMQ) have one queue on each broker that enables them, and no route.
inline bool is_light_queue(std::string_view topic) { return topic.starts_with("%LMQ%"); }

// The queues that a consumer holds. None if it uses other name servers: behind a proxy, it may read other clusters too.
std::vector<rocketmq::MessageQueue> queues_in_cluster(const wire::ConsumerRunningInfo& consumer,
                                                      const std::vector<std::string>& name_servers);

}  // namespace gantry::lag

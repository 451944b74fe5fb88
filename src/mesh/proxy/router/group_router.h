// Routes the requests about group membership, which concern all brokers of a group's topics.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <set>
#include <string>
#include <vector>

#include "net/log_limit.h"
#include "proxy/router/router_context.h"

namespace gantry::proxy {

class GroupRouter {
 public:
  explicit GroupRouter(const RouterContext& context) : context_(context) {}

  void heartbeat(ActiveRequest&& request);
  void unregister(ActiveRequest&& request);
  void list_members(ActiveRequest&& request);

 private:
  boost::asio::awaitable<void> broadcast_heartbeat(ActiveRequest request, wire::HeartbeatData client);
  std::vector<ClusterPtr> usable_clusters(const ActiveRequest& request) const;
  void connect_to_any_master(const ActiveRequest& request);
  const std::string* best_informed(const MeetingPlace& addresses);
  // Queries every broker if `addresses` is empty.
  boost::asio::awaitable<void> merge_member_lists(ActiveRequest request, std::set<std::string> addresses);

  const RouterContext context_;
  net::LogLimit invalid_heartbeat_log_;
};

}  // namespace gantry::proxy

// Finds what heartbeats do not say about a group. A Java push consumer that POPs still announces CONSUME_PASSIVELY, and
// gRPC consumers send their heartbeats only to Apache's proxy. RocketMQ 5 brokers offer two more sources:
//
//   GET_ALL_MESSAGE_REQUEST_MODE     the groups that an administrator has switched to POP
//   QUERY_SUBSCRIPTION_BY_CONSUMER   for ten minutes after a POP: its filter, and a subscription to the POP retry topic
//
// Responses are cached. Use it on the thread of the cluster's io_context; it must outlive its calls.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "backlog/group_profile.h"
#include "rocketmq/admin.h"

namespace gantry::lag {

class GroupProbe {
 public:
  // Returns `profile` with what the broker adds to it. A failed request adds nothing. `progress` is any number that
  // changes while the group consumes: an idle group is probed less often.
  boost::asio::awaitable<GroupProfile> complete(rocketmq::AdminQueries admin, std::string address, std::string topic,
                                                std::string group, GroupProfile profile, std::uint64_t progress);

  bool has_probed(const std::string& address, const std::string& topic, const std::string& group) const {
    return recent_.contains({address, topic, group});
  }

 private:
  struct BrokerModes {
    std::chrono::steady_clock::time_point expires_at{};
    std::set<std::pair<std::string, std::string>> pop_groups;  // Topic and group.
  };
  struct RecentRequests {
    std::chrono::steady_clock::time_point read_at{};
    std::uint64_t progress = 0;
    bool connected = false;
    bool popped = false;
    std::optional<MessageFilter> filter;
  };

  boost::asio::awaitable<void> refresh_modes(rocketmq::AdminQueries admin, std::string address);
  static boost::asio::awaitable<Result<RecentRequests>> read_recent(rocketmq::AdminQueries admin, std::string address,
                                                                    std::string topic, std::string group,
                                                                    bool subscribed);

  std::map<std::string, BrokerModes> brokers_;                                          // By address.
  std::map<std::tuple<std::string, std::string, std::string>, RecentRequests> recent_;  // By address, topic and group.
};

}  // namespace gantry::lag

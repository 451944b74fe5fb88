// Finds out whether a NOTIFICATION request would create its group. An Apache broker creates any group that such a request
// names, and also one whose settings are requested, so only the list of all groups can tell.
//
// Use it on the thread of the cluster's io_context; it must outlive its calls.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "rocketmq/cluster.h"

namespace gantry::source_rocketmq {

class GroupLists {
 public:
  explicit GroupLists(std::shared_ptr<rocketmq::Cluster> cluster) : cluster_(std::move(cluster)) {}

  // A list may cost a little for each trigger that waits. A longer one consists of other teams' groups.
  void set_triggers(std::size_t triggers);
  // Reads the lists of the route's brokers that are due. Returns whether one is long. If the caller `may_pull` in
  // that case (end_pulls.h), it does not need that list, which is then not kept up to date.
  boost::asio::awaitable<bool> update(rocketmq::Route route, bool may_pull);

  // After update(): the group in whose name to wait for the route's messages. That is `group`, or a built-in one without
  // offsets if a broker lacks it. Empty if the caller must poll instead.
  boost::asio::awaitable<std::optional<std::string>> group_to_wait_as(rocketmq::Route route, std::string group);

  // Whether each wait at this broker needs a new list.
  bool is_checked(const std::string& address) const;

 private:
  struct List {
    std::optional<std::vector<std::string>> names;  // Sorted. Empty if the request has failed.
    std::chrono::steady_clock::time_point expires_at;
    std::size_t bytes = 0;
    bool has_timed_out = false;                             // And it is not known to be short.
    std::shared_ptr<boost::asio::steady_timer> refreshing;  // Cancelled when the response has arrived.

    bool creates_groups() const;
  };

  bool is_long(const List& list) const;
  boost::asio::awaitable<void> refresh(std::string broker, std::string address, std::shared_ptr<List> list);

  std::shared_ptr<rocketmq::Cluster> cluster_;
  std::map<std::string, std::shared_ptr<List>> lists_;  // By address.
  std::size_t triggers_ = 0;
  std::chrono::steady_clock::time_point counted_at_;
};

}  // namespace gantry::source_rocketmq

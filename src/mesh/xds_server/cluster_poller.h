// Polls one RocketMQ cluster for changes, because name servers offer no watch. Each round lists the brokers, then
// queries the subscribed topics. Runs on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "net/alarm.h"
#include "net/log_limit.h"
#include "xds_server/name_servers.h"
#include "xds_server/topology.h"

namespace gantry::xds_server {

struct PollerConfig {
  std::chrono::microseconds interval = std::chrono::seconds(1);  // between the end of a round and the next
  std::size_t topics_per_round = 5'000;                          // further topics take turns
  std::shared_ptr<net::WatchedTls> tls;                          // null for plaintext
};

class ClusterPoller {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::size_t kInFlightMax = 32;
  static constexpr std::chrono::seconds kDownAfter{10};
  static constexpr std::chrono::milliseconds kSeekInterval{50};

  // Starts with the next turn of the event loop. Set the callbacks and the name servers' addresses before that.
  ClusterPoller(boost::asio::io_context& io, std::string name, PollerConfig config);

  std::function<void()> on_cluster_changed;  // its brokers, its availability or is_down()
  std::function<void(const std::string& topic)> on_topic_changed;

  // Starts polling the topic. Unless it is known to exist, it becomes unknown and is queried at once.
  void watch(const std::string& topic);
  void unwatch(const std::string& topic);
  // Looks for new masters before the next round, at most every kSeekInterval.
  void seek_masters();
  // Null while the topic is unknown. A failed query leaves the last result in place.
  const TopicQueues* find(const std::string& topic) const;

  const std::string& name() const { return name_; }
  NameServers& name_servers() { return name_servers_; }
  const NameServers& name_servers() const { return name_servers_; }
  // Unavailable for so long that the other clusters' topics should not wait for this one.
  bool is_down() const { return down_; }
  std::uint64_t queries() const { return queries_; }
  std::uint64_t failed_queries() const { return failed_queries_; }

 private:
  struct Topic {
    std::optional<TopicQueues> queues;
    std::optional<std::size_t> response_hash;  // saves decoding an unchanged response
    bool shrinking = false;                    // the last response lacked a broker that `queues` still has
  };
  void start_round();
  void on_refreshed(bool brokers_changed);
  void send_queries();
  void on_response(const std::string& name, const Result<wire::Command>& response);
  Result<void> update(const std::string& name, Topic& topic, const wire::Command& response);
  bool keep_unconfirmed_removals(const Topic& topic, TopicQueues& next) const;

  std::string name_;
  PollerConfig config_;
  NameServers name_servers_;
  std::map<std::string, Topic> topics_;
  std::set<std::string> urgent_;   // topics that a proxy is waiting for
  std::deque<std::string> round_;  // topics still to query in this round
  std::string cursor_;             // the last topic of the previous round
  std::size_t in_flight_ = 0;
  std::size_t round_in_flight_ = 0;
  bool round_active_ = false;
  std::optional<bool> was_available_;
  Clock::time_point available_at_ = Clock::now();
  Clock::time_point next_seek_;
  bool down_ = false;
  std::uint64_t queries_ = 0;
  std::uint64_t failed_queries_ = 0;
  net::LogLimit log_limit_{std::chrono::seconds(10)};
  net::Alarm alarm_;
};

}  // namespace gantry::xds_server

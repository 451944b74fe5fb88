// Decides whether a GET_CONSUMER_RUNNING_INFO request could block a consumer.
//
// For its report, a Java 5 client queries the offset of each queue that has none, on the threads that also receive the
// response. With one CPU it has one such thread, so it stalls for 5 s per queue and reconnects. A client lacks an offset
// if the broker has none for it either. A push consumer commits one after its first long poll, and a lite pull consumer
// after the queue's first message.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <map>
#include <string>
#include <utility>

namespace gantry::rocketmq {

class Cluster;

// An essential report decides the lag or a user's check, so it is withheld only from a client that has just timed out.
enum class ReportNeed { optional, essential };

class ReportGuard {
 public:
  struct Target {
    std::string address;  // Of the broker that relays the request. Only its queues are checked.
    std::string group;
    std::string client_id;
  };

  // False also if the broker cannot tell.
  boost::asio::awaitable<bool> may_block(Cluster& cluster, Target target, ReportNeed need);
  void on_timeout(const Target& target);

 private:
  using Clock = std::chrono::steady_clock;
  struct Verdict {
    bool may_block = false;
    Clock::time_point until;
  };

  std::map<std::string, Verdict> verdicts_;                                           // By group.
  std::map<std::pair<std::string, std::string>, Clock::time_point> suspected_until_;  // By group and client ID.
};

}  // namespace gantry::rocketmq

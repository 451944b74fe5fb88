// Asks a few members of a group how they consume now. A broker only shows that the group has used POP, which stays true
// after the group has gone back to pulling, and does not show whether the POP is orderly.
//
// Use it on the thread of the cluster's io_context; it must outlive its calls.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "backlog/pair_facts.h"
#include "lag/member_state.h"
#include "rocketmq/cluster.h"
#include "rocketmq/report_query.h"
#include "wire/bodies/consumer.h"

namespace gantry::lag {

// Reads a member's response to GET_CONSUMER_RUNNING_INFO. Pure.
MemberMode mode_in(const wire::ConsumerRunningInfo& info, const std::string& topic);

class MemberModeReader {
 public:
  explicit MemberModeReader(std::shared_ptr<rocketmq::Cluster> cluster) : cluster_(std::move(cluster)) {}

  // The result is cached, and refreshed in the background. A group without members keeps its last mode.
  boost::asio::awaitable<MemberMode> read(std::string topic, std::string group, rocketmq::MemberList list,
                                          ReportWait wait);

 private:
  struct Finding {
    MemberMode mode = MemberMode::unknown;
    std::string witness;     // The member that has reported the mode.
    std::string last_asked;  // Members take turns, because those without a queue cannot tell.
    std::optional<ReportTime> asked_at;
    std::shared_ptr<boost::asio::steady_timer> round;  // Set while requests are open. Readings wait until it expires.
  };

  void ask(const std::string& topic, rocketmq::ReportQuery query, const std::shared_ptr<Finding>& finding);

  std::shared_ptr<rocketmq::Cluster> cluster_;
  std::map<std::pair<std::string, std::string>, std::shared_ptr<Finding>> findings_;  // By topic and group.
};

}  // namespace gantry::lag

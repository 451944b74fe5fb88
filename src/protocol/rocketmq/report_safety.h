// Decides whether a consumer can write its report without blocking. What cannot be shown to be safe is not requested.
//
// A Java 5 client queries each offset that it does not have in memory, on the threads that also receive the response.
// With one CPU it has one such thread, so it stalls for 5 s for each queue and reconnects. A push consumer has every
// offset that the brokers have. An application that pulls can drop offsets at any commit.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "rocketmq/cluster.h"
#include "rocketmq/report_query.h"

namespace gantry::rocketmq {

enum class ReportRisk {
  none,
  needs_offsets,
  pulls,
  never_responds,  // Apache's proxy drops the request for a gRPC consumer, and the broker's thread waits for 10 s.
};

// By the heartbeats alone. Pure.
ReportRisk report_risk(const wire::ConsumerConnection& group, const wire::Connection& member);

class ReportSafety {
 public:
  explicit ReportSafety(Cluster& cluster) : cluster_(cluster) {}

  // Empty if the group's members with this risk may be asked. The references must stay valid until the call completes.
  boost::asio::awaitable<std::optional<NoReport>> objection(const ReportQuery& query, const MemberList& list,
                                                            ReportRisk risk);

 private:
  // A check that has passed holds while these stay the same.
  struct Proof {
    std::string queues;   // The subscribed topics, with their queue counts on each broker.
    std::string witness;  // A member. A group that was deleted and created again has others.
    Deadline until;
  };

  // Sets `last_topic` to the topic at which the check has ended.
  boost::asio::awaitable<Result<bool>> has_all_offsets(const std::string& group, const MemberList& list,
                                                       std::string& last_topic);
  // The same, after any check of the group that is in flight. Each of its topics starts one at about the same time, and
  // the later ones then reuse the routes and the proof.
  boost::asio::awaitable<Result<bool>> check_in_turn(const std::string& group, const MemberList& list,
                                                     std::string& last_topic);

  Cluster& cluster_;
  std::map<std::string, std::shared_ptr<boost::asio::steady_timer>> checks_;  // By group. Cancelled when it ends.
  std::map<std::string, Proof> proofs_;                                       // By group.
};

}  // namespace gantry::rocketmq

// Collects the reports of a query in the background: checks that they are safe, queues their requests, and passes each
// response to every query that it serves. Use it on the thread of the cluster's io_context.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "rocketmq/report_relay.h"
#include "rocketmq/report_safety.h"

namespace gantry::rocketmq {

class ReportRounds {
 public:
  // One query, until each of its members has a result.
  struct Round {
    struct Member {
      std::map<std::string, ReportRelay::Id> requests;  // By broker name, or under "" for any broker.
      ReportGate::Retry retry = ReportGate::Retry::after_suspension;
      // A consumer with a connection for each broker reports in parts.
      std::map<std::string, ReceivedReport> parts;
    };

    ReportQuery query;
    OnReport on_report;
    Deadline started_at;
    std::map<std::string, Member> open;
    bool is_checked = false;  // The safety check has ended.
  };
  using RoundPtr = std::shared_ptr<Round>;

  // All three must outlive it.
  ReportRounds(Cluster& cluster, ReportRelay& relay, net::Scope& scope)
      : cluster_(cluster), relay_(relay), scope_(scope), safety_(cluster) {}

  RoundPtr start(ReportQuery query, OnReport on_report);
  // The members whose requests have not been sent are late.
  void end_queueing(const RoundPtr& round);
  void stop();

 private:
  using RecentKey = std::tuple<std::string, std::string, ReportKind>;  // Group, member and kind.

  boost::asio::awaitable<void> check_and_queue(RoundPtr round);
  void queue(const RoundPtr& round, const std::string& member, const MemberList* only);
  void on_outcome(const RoundPtr& round, const std::string& member, ReportRelay::Outcome outcome);
  void share(const Round& source, const std::string& member, const ReceivedReport& report);
  void add_part(const RoundPtr& round, const std::string& member, const std::string& broker,
                const ReceivedReport& part);
  void settle(const RoundPtr& round, const std::string& member, const MemberReport& report);

  Cluster& cluster_;
  ReportRelay& relay_;
  net::Scope& scope_;
  ReportSafety safety_;
  std::map<std::string, std::vector<RoundPtr>> rounds_;  // The open ones, by group.
  std::map<RecentKey, ReceivedReport> recent_;           // For readings of a group that follow each other closely.
  Deadline swept_at_;
};

}  // namespace gantry::rocketmq

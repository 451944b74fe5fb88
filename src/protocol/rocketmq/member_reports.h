// The one way in which servers and commands request consumers' reports (GET_CONSUMER_RUNNING_INFO). That request runs
// code in the application and occupies a thread of the broker, so report_safety.h decides whom to ask, and report_gate.h
// when. Get it from Cluster::reports(), and keep the cluster alive during a call.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <vector>

#include "base/error.h"
#include "rocketmq/report_query.h"
#include "wire/command.h"

namespace gantry::rocketmq {

class Cluster;

// From now on, this process requests no reports, whichever cluster or thread wants one.
void switch_reports_off();
// Also true if the environment has GANTRY_CONSUMER_REPORTS=false.
bool are_reports_off();

class MemberReports {
 public:
  explicit MemberReports(Cluster& cluster);
  ~MemberReports();

  // Returns at once. `on_report` gets one result for each of the query's members, possibly within this call. Requests
  // that are still queued after 15 s are late.
  void want(ReportQuery query, OnReport on_report);
  // For a command: waits for these results, or until no request could be sent for the query's `wait`.
  boost::asio::awaitable<std::vector<MemberReport>> request(ReportQuery query);

  // Calls `function` after `delay`, unless the cluster has stopped.
  void after(std::chrono::steady_clock::duration delay, std::function<void()> function);
  void stop();

  // For a request that the member's proxy responds to. It shares the limits, but has no safety check. `wait`
  // starts when it is sent.
  boost::asio::awaitable<Result<wire::Command>> ask_proxy(std::string address, wire::Command request,
                                                          std::chrono::milliseconds wait);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace gantry::rocketmq

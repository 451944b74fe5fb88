// Queues GET_CONSUMER_RUNNING_INFO requests, and sends each when the process's one ReportGate admits it. Use it on the
// thread of its io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/scope.h"
#include "remoting/client.h"
#include "rocketmq/report_gate.h"
#include "rocketmq/report_query.h"

namespace gantry::rocketmq {

class ReportRelay {
 public:
  struct Request {
    std::string address;
    std::string process;  // That responds.
    wire::Command command;
    ReportGate::Retry retry = ReportGate::Retry::after_suspension;
  };
  struct Response {
    wire::Command command;
    ReportGate::Time sent_at;
  };
  using Outcome = std::expected<Response, NoReport>;

  // `client` must outlive the relay, and the relay its calls.
  ReportRelay(boost::asio::io_context& io, remoting::Client& client);

  // Returns an outcome for each request, by `deadline`. The request with the earliest deadline is sent first.
  boost::asio::awaitable<std::vector<Outcome>> send(std::vector<Request> requests, ReportGate::Time deadline);

 private:
  struct Batch;
  struct Queued {
    std::shared_ptr<Batch> batch;
    std::size_t index = 0;
  };
  using Queue = std::multimap<ReportGate::Time, Queued>;  // By deadline.

  void dispatch();
  void dispatch_to(const std::string& address, Queue& queue);
  void transmit(const Queued& queued, ReportGate::Time now);

  boost::asio::io_context& io_;
  remoting::Client& client_;
  std::shared_ptr<ReportGate> gate_;
  std::map<std::string, Queue> queues_;  // By the broker's address.
  bool is_retry_scheduled_ = false;
  net::Scope scope_{io_};
};

}  // namespace gantry::rocketmq

// Queues GET_CONSUMER_RUNNING_INFO requests, and sends each when it has its turn and the process's one ReportGate admits
// it. Use it on the thread of its io_context.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "net/scope.h"
#include "remoting/client.h"
#include "rocketmq/report_query.h"
#include "rocketmq/report_turns.h"

namespace gantry::rocketmq {

class ReportRelay {
 public:
  using Id = ReportTurns::Id;

  struct Response {
    wire::Command command;
    ReportGate::Time sent_at;
    std::string broker;  // The address that it came through.
  };
  using Outcome = std::expected<Response, NoReport>;
  struct Request {
    ReportTurns::Target target;
    wire::Command command;
    std::chrono::milliseconds timeout{};  // It starts when the request is sent.
    std::function<void(Outcome)> done;    // Called once, and never from within send().
  };

  // `client` must outlive the relay.
  ReportRelay(boost::asio::io_context& io, remoting::Client& client);

  // The request stays queued until it is sent or withdrawn.
  Id send(Request request);
  // Returns false if the request has been sent. Otherwise its `done` is never called.
  bool withdraw(Id id);
  std::uint64_t sent() const { return sent_; }
  // Fails the open requests. Later ones are never sent.
  void stop();

 private:
  void dispatch();
  void dispatch_after(std::chrono::milliseconds delay, bool& is_scheduled);
  void transmit(Id id, const std::string& broker, ReportGate::Time now);
  void on_response(Id id, const std::string& broker, ReportGate::Time sent_at, Result<wire::Command> response);
  void settle(Id id, Outcome outcome);

  remoting::Client& client_;
  std::shared_ptr<ReportGate> gate_;
  ReportTurns turns_;
  std::map<Id, Request> open_;
  Id last_id_ = 0;
  std::uint64_t sent_ = 0;
  bool is_start_scheduled_ = false, is_retry_scheduled_ = false;
  net::Scope scope_;
};

}  // namespace gantry::rocketmq

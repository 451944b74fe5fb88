#include "rocketmq/report_relay.h"

#include <utility>

#include "wire/codes.h"

namespace gantry::rocketmq {
namespace {

// A scaler can reach one broker through several clusters, and its exporter has a thread of its own.
std::shared_ptr<ReportGate> shared_report_gate() {
  static std::mutex mutex;
  static std::weak_ptr<ReportGate> current;
  const std::lock_guard lock(mutex);
  auto gate = current.lock();
  if (!gate) current = gate = std::make_shared<ReportGate>();
  return gate;
}

ReportGate::Ending ending_of(const Result<wire::Command>& response) {
  using enum ReportGate::Ending;
  if (!response) return response.error().code == Errc::timeout ? lost : responded;
  return response->code == wire::response_code::kConsumeMsgTimeout ? client_timed_out : responded;
}

}  // namespace

ReportRelay::ReportRelay(boost::asio::io_context& io, remoting::Client& client)
    : client_(client), gate_(shared_report_gate()), scope_(io) {}

ReportRelay::Id ReportRelay::send(Request request) {
  constexpr std::size_t kOpenMax = 50'000;  // Further requests are late.
  const Id id = ++last_id_;
  if (open_.size() >= kOpenMax) {
    scope_.after({}, [this, id] { settle(id, no_report(NoReport::Cause::late, "too many reports are requested")); });
  } else {
    turns_.add(id, request.target);
    dispatch_after({}, is_start_scheduled_);
  }
  open_.emplace(id, std::move(request));
  return id;
}

bool ReportRelay::withdraw(Id id) { return turns_.remove(id) && open_.erase(id) > 0; }

void ReportRelay::stop() {
  scope_.cancel();
  while (!open_.empty()) settle(open_.begin()->first, no_report(NoReport::Cause::late, "the reader is stopping"));
}

void ReportRelay::settle(Id id, Outcome outcome) {
  turns_.remove(id);
  if (const auto request = open_.extract(id)) request.mapped().done(std::move(outcome));
}

void ReportRelay::dispatch_after(std::chrono::milliseconds delay, bool& is_scheduled) {
  if (std::exchange(is_scheduled, true)) return;
  scope_.after(delay, [this, &is_scheduled] {
    is_scheduled = false;
    dispatch();
  });
}

void ReportRelay::dispatch() {
  constexpr std::chrono::milliseconds kRetryAfter{10};
  const auto now = std::chrono::steady_clock::now();
  while (const auto turn = turns_.next(*gate_, now)) {
    if (turn->broker) {
      transmit(turn->id, *turn->broker, now);
    } else {
      settle(turn->id, no_report(NoReport::Cause::suspended, "its process has timed out lately"));
    }
  }
  // No response tells this relay when another one's request has ended.
  if (!turns_.empty()) dispatch_after(kRetryAfter, is_retry_scheduled_);
}

void ReportRelay::transmit(Id id, const std::string& broker, ReportGate::Time now) {
  const Request& request = open_.at(id);
  ++sent_;
  scope_.after(request.timeout, [this, id, broker, brokers = request.target.brokers.size()] {
    const auto open = open_.find(id);
    if (open == open_.end() || open->second.target.brokers.size() != brokers) return;  // It went to another broker.
    turns_.on_response(broker, open->second.timeout);
    turns_.on_timeout(open->second.target.group, std::chrono::steady_clock::now());
    settle(id, no_report(NoReport::Cause::unresponsive, "it did not respond in time"));
  });
  auto pass_on = scope_.guard([this, id, broker, now](Result<wire::Command> response) {
    on_response(id, broker, now, std::move(response));
    dispatch();
  });
  client_.call(broker, request.command, ReportGate::kResponseWait,
               [gate = gate_, process = request.target.process, pass_on](Result<wire::Command> response) mutable {
                 gate->finish(process, ending_of(response), std::chrono::steady_clock::now());
                 pass_on(std::move(response));
               });
}

void ReportRelay::on_response(Id id, const std::string& broker, ReportGate::Time sent_at,
                              Result<wire::Command> response) {
  if (response) {
    turns_.on_response(broker, std::chrono::steady_clock::now() - sent_at);
    return settle(id, Response{std::move(*response), sent_at, broker});
  }
  turns_.on_response(broker, ReportGate::kResponseWait);
  const auto open = open_.find(id);
  if (open == open_.end()) return;
  // A broker's failure says nothing about the consumer.
  ReportTurns::Target& target = open->second.target;
  std::erase(target.brokers, broker);
  if (target.brokers.empty()) return settle(id, no_report(NoReport::Cause::unresponsive, response.error().message));
  turns_.add(id, target);
}

}  // namespace gantry::rocketmq

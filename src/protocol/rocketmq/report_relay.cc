#include "rocketmq/report_relay.h"

#include <utility>

#include "rocketmq/wakeup.h"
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

ReportRelay::Outcome no_response(NoReport::Cause cause, std::string message) {
  return std::unexpected(NoReport{cause, std::move(message)});
}

}  // namespace

struct ReportRelay::Batch {
  Batch(boost::asio::io_context& io, std::vector<Request> all)
      : requests(std::move(all)),
        outcomes(requests.size(), no_response(NoReport::Cause::late, "earlier requests for reports took all the time")),
        left(requests.size()),
        done(io) {}

  void settle(std::size_t index, Outcome outcome) {
    if (!is_awaited) return;
    outcomes[index] = std::move(outcome);
    if (--left == 0) done.notify();
  }

  std::vector<Request> requests;
  std::vector<Outcome> outcomes;
  std::size_t left;
  bool is_awaited = true;
  Wakeup done;
};

ReportRelay::ReportRelay(boost::asio::io_context& io, remoting::Client& client)
    : io_(io), client_(client), gate_(shared_report_gate()) {}

boost::asio::awaitable<std::vector<ReportRelay::Outcome>> ReportRelay::send(std::vector<Request> requests,
                                                                            ReportGate::Time deadline) {
  constexpr std::size_t kQueuedMax = 10'000;  // For one broker. Further requests are late.
  const auto batch = std::make_shared<Batch>(io_, std::move(requests));
  const auto wait = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  for (std::size_t i = 0; i < batch->requests.size(); ++i) {
    Queue& queue = queues_[batch->requests[i].address];
    if (queue.size() >= kQueuedMax || wait.count() <= 0) {
      --batch->left;
      continue;
    }
    queue.emplace(deadline, Queued{batch, i});
  }
  dispatch();
  if (batch->left > 0) co_await batch->done.wait(wait);
  batch->is_awaited = false;
  co_return std::move(batch->outcomes);
}

void ReportRelay::dispatch() {
  constexpr std::chrono::milliseconds kRetryAfter{10};
  for (auto& [address, queue] : queues_) dispatch_to(address, queue);
  std::erase_if(queues_, [](const auto& entry) { return entry.second.empty(); });
  if (queues_.empty() || std::exchange(is_retry_scheduled_, true)) return;
  // No response tells this relay when another one's request has ended.
  scope_.after(kRetryAfter, [this] {
    is_retry_scheduled_ = false;
    dispatch();
  });
}

void ReportRelay::dispatch_to(const std::string& address, Queue& queue) {
  constexpr int kSkippedMax = 128;  // Bounds the search while one process has many groups.
  const auto now = std::chrono::steady_clock::now();
  int skipped = 0;
  for (auto next = queue.begin(); next != queue.end() && skipped < kSkippedMax;) {
    const Queued& queued = next->second;
    if (queued.batch->is_awaited) {
      const Request& request = queued.batch->requests[queued.index];
      switch (gate_->admit(address, request.process, now, request.retry)) {
        case ReportGate::Admission::broker_busy: return;
        case ReportGate::Admission::process_busy:
          ++skipped;
          ++next;
          continue;
        case ReportGate::Admission::suspended:
          queued.batch->settle(queued.index,
                               no_response(NoReport::Cause::suspended, "its process has timed out lately"));
          break;
        case ReportGate::Admission::granted: transmit(queued, now); break;
      }
    }
    next = queue.erase(next);
  }
}

void ReportRelay::transmit(const Queued& queued, ReportGate::Time now) {
  Request& request = queued.batch->requests[queued.index];
  queued.batch->outcomes[queued.index] = no_response(NoReport::Cause::unresponsive, "it did not respond in time");
  auto send_next = scope_.guard([this] { dispatch(); });
  client_.call(request.address, std::move(request.command), ReportGate::kResponseWait,
               [gate = gate_, queued, now, send_next](Result<wire::Command> response) mutable {
                 gate->finish(queued.batch->requests[queued.index].process, ending_of(response),
                              std::chrono::steady_clock::now());
                 if (response) {
                   queued.batch->settle(queued.index, Response{std::move(*response), now});
                 } else {
                   queued.batch->settle(queued.index,
                                        no_response(NoReport::Cause::unresponsive, response.error().message));
                 }
                 send_next();
               });
}

}  // namespace gantry::rocketmq

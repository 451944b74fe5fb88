#include "rocketmq/report_gate.h"

#include <algorithm>

#include "base/sweep.h"
#include "queueing/client_id.h"
#include "queueing/member_id.h"

namespace gantry::rocketmq {

bool ReportGate::has_place(const std::string& broker, const void* queue, Time now) {
  constexpr std::chrono::milliseconds kClaimKeptFor{50};  // Queues ask more often than that.
  std::erase_if(claims_, [&](const auto& entry) { return now - entry.second.at > kClaimKeptFor; });
  int taken = 0;
  bool has_one = false;
  for (const auto& [process, flight] : flights_) {
    if (flight.broker != broker) continue;
    ++taken;
    has_one = has_one || flight.queue == queue;
  }
  const auto claim = claims_.find(broker);
  if (claim != claims_.end() && claim->second.queue != queue) return taken + 1 < kInFlightMax;
  claims_.erase(broker);
  if (taken >= kInFlightMax && !has_one) claims_[broker] = {queue, now};
  return taken < kInFlightMax;
}

ReportGate::Admission ReportGate::admit(const std::string& broker, const std::string& process, Time now, Retry retry,
                                        const void* queue) {
  const std::lock_guard lock(mutex_);
  const auto stall = stalls_.find(process);
  if (stall != stalls_.end()) {
    const std::chrono::seconds pause = retry == Retry::with_backoff ? stall->second.backoff : kSuspension;
    if (now < stall->second.at + pause) return Admission::suspended;
  }
  std::erase_if(flights_, [now](const auto& entry) { return entry.second.until <= now; });
  if (!has_place(broker, queue, now)) return Admission::broker_busy;
  if (flights_.contains(process)) return Admission::process_busy;
  const bool has_stalled = stall != stalls_.end() && now - stall->second.at < 2 * kSuspension;
  const auto may_stall = [&](const auto& entry) { return entry.second.broker == broker && entry.second.has_stalled; };
  if (has_stalled && std::ranges::count_if(flights_, may_stall) + 1 >= kInFlightMax) return Admission::reserved;
  // The expiry only matters if the caller's event loop ends before the response.
  flights_[process] = {broker, now, now + 2 * kResponseWait, queue, has_stalled};
  return Admission::granted;
}

void ReportGate::finish(const std::string& process, Ending ending, Time now) {
  const std::lock_guard lock(mutex_);
  const auto flight = flights_.find(process);
  if (flight == flights_.end()) return;
  if (ending == Ending::lost) {
    flight->second.until = now + kBrokerWait;
    return;
  }
  if (ending == Ending::client_timed_out || now - flight->second.sent_at >= kStall) record_stall(process, now);
  flights_.erase(flight);
}

void ReportGate::record_stall(const std::string& process, Time now) {
  const auto is_forgotten = [now](const Stall& stall) { return now - stall.at >= 2 * kSuspension; };
  sweep_before_insert(stalls_, process, is_forgotten);
  Stall& stall = stalls_[process];
  if (is_forgotten(stall)) stall = {};
  stall = {now, std::clamp<std::chrono::seconds>(2 * stall.backoff, kFirstBackoff, kSuspension)};
}

std::string responding_process(const std::string& member) {
  if (queueing::is_proxy_member(member)) return std::string(queueing::proxy_of_member(member));
  return queueing::host_of_client(member) + "@" + queueing::pid_of_client(member);
}

}  // namespace gantry::rocketmq

#include "rocketmq/report_gate.h"

#include <algorithm>

#include "base/sweep.h"
#include "queueing/client_id.h"
#include "queueing/member_id.h"

namespace gantry::rocketmq {

ReportGate::Admission ReportGate::admit(const std::string& broker, const std::string& process, Time now, Retry retry) {
  const std::lock_guard lock(mutex_);
  if (const auto stall = stalls_.find(process); stall != stalls_.end()) {
    const std::chrono::seconds pause = retry == Retry::with_backoff ? stall->second.backoff : kSuspension;
    if (now < stall->second.at + pause) return Admission::suspended;
  }
  std::erase_if(flights_, [now](const auto& entry) { return entry.second.until <= now; });
  const auto is_at_broker = [&](const auto& entry) { return entry.second.broker == broker; };
  if (std::ranges::count_if(flights_, is_at_broker) >= kInFlightMax) return Admission::broker_busy;
  if (flights_.contains(process)) return Admission::process_busy;
  // The expiry only matters if the caller's event loop ends before the response.
  flights_[process] = {broker, now, now + 2 * kResponseWait};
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

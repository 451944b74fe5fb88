#include "queueing/broker_clocks.h"

#include <algorithm>

#include "base/parse_number.h"
#include "wire/codes.h"

namespace gantry::queueing {
namespace {

constexpr std::int64_t kFarFutureMs = std::int64_t{1} << 53;  // Suits every POP that does not wait.
constexpr int kPopAttemptsMax = 3;

}  // namespace

bool is_expired_pop(const wire::Command& response) {
  return response.code == wire::response_code::kPollingTimeout && response.remark.contains("timeout too much");
}

wire::Command BrokerClocks::next_attempt(TimedPop& pop, std::int64_t now_ms) const {
  if (pop.attempts++ == 0) pop.began_ms = now_ms;
  const std::int64_t wanted_ms = parse_number<std::int64_t>(pop.request.fields.get("pollTime")).value_or(0);
  std::int64_t wait_ms = std::max<std::int64_t>(wanted_ms - (now_ms - pop.began_ms), 0);
  const auto lead = leads_ms_.find(pop.broker);
  pop.reads_clock = wait_ms > 0 && lead != leads_ms_.end() && !lead->second;
  if (pop.reads_clock) wait_ms = 0;

  std::int64_t born_ms = 0;
  if (wait_ms == 0) {
    born_ms = kFarFutureMs;
  } else if (lead != leads_ms_.end()) {
    born_ms = now_ms + *lead->second;
  }
  wire::Command request = pop.request;
  request.fields.set("pollTime", std::to_string(wait_ms));
  request.fields.set("bornTime", std::to_string(born_ms));
  return request;
}

bool BrokerClocks::on_response(const TimedPop& pop, const wire::Command& response, std::int64_t now_ms) {
  const bool is_expired = is_expired_pop(response);
  if (is_expired && leads_ms_.size() >= kBrokersMax) leads_ms_.clear();
  const auto lead = is_expired ? leads_ms_.try_emplace(pop.broker).first : leads_ms_.find(pop.broker);
  if (lead == leads_ms_.end()) return false;
  // A failure states no time. The next master, or the same one after a correction, may have another.
  const std::int64_t broker_ms = parse_number<std::int64_t>(response.fields.get("popTime")).value_or(0);
  lead->second.reset();
  if (broker_ms > 0 && broker_ms < kFarFutureMs) lead->second = broker_ms - now_ms;
  const bool is_empty =
      response.code == wire::response_code::kPollingTimeout || response.code == wire::response_code::kPullNotFound;
  return (is_expired || (pop.reads_clock && is_empty)) && pop.attempts < kPopAttemptsMax;
}

}  // namespace gantry::queueing

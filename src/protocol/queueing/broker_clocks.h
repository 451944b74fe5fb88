// Sets the bornTime of POP requests without this machine's wall clock. Apache's broker holds a POP until its own clock
// shows bornTime plus pollTime, and rejects one that is half a second older than that.
//
// A bornTime of 0 stands for the time of arrival, and is all that NOTIFICATION needs. Older brokers that apply ACL 2.0
// take it literally in a POP. They get their own time instead, which every response to a POP states.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "wire/command.h"

namespace gantry::queueing {

// Whether the broker has rejected a POP because of its bornTime.
bool is_expired_pop(const wire::Command& response);

// A POP_MESSAGE or POP_LITE_MESSAGE request, which may have to be sent up to three times.
struct TimedPop {
  wire::Command request;  // Unsigned.
  std::string broker;
  std::int64_t began_ms = 0;
  int attempts = 0;
  bool reads_clock = false;  // The last attempt did not wait, although the request does.
};

// Times are milliseconds on a monotonic clock.
class BrokerClocks {
 public:
  // The request to sign and send.
  wire::Command next_attempt(TimedPop& pop, std::int64_t now_ms) const;
  // Returns whether to make another attempt instead of using this response, which then has no messages.
  bool on_response(const TimedPop& pop, const wire::Command& response, std::int64_t now_ms);

 private:
  static constexpr std::size_t kBrokersMax = 4'096;  // Then all are forgotten.

  // Of the brokers that have rejected a POP: how far their clock is ahead of the monotonic one, if that is known.
  std::map<std::string, std::optional<std::int64_t>, std::less<>> leads_ms_;
};

}  // namespace gantry::queueing

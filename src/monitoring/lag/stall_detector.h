// Notices that this process has stood still, as on a suspended machine. A reading that spans such a stall mixes two
// times, and has had no time for its later requests.
#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>

#include "net/alarm.h"

namespace gantry::lag {

// It lives on the thread of `io`, and watches from its construction. A pause that is shorter than a request's timeout is
// no stall, so a process that is merely busy does not read more.
class StallDetector {
 public:
  StallDetector(boost::asio::io_context& io, std::chrono::milliseconds request_timeout)
      : stall_(std::max(request_timeout, kStallMin)), alarm_(io, [this] { tick(); }) {
    alarm_.ring_after(kTick);
  }

  bool has_stalled() const { return has_stalled_ || net::Alarm::Clock::now() - ticked_at_ >= stall_; }

 private:
  static constexpr std::chrono::milliseconds kTick{500};
  static constexpr std::chrono::milliseconds kStallMin{2'000};

  void tick() {
    has_stalled_ = has_stalled();
    ticked_at_ = net::Alarm::Clock::now();
    alarm_.ring_after(kTick);
  }

  std::chrono::milliseconds stall_;
  net::Alarm::Clock::time_point ticked_at_ = net::Alarm::Clock::now();
  bool has_stalled_ = false;
  net::Alarm alarm_;
};

}  // namespace gantry::lag

// The rate and the mean handling time of a consumer's last minute, as the Java client reports them. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>

#include "wire/bodies/consumer.h"

namespace gantry::rocketmq {

class HandlingMeter {
 public:
  using Clock = std::chrono::steady_clock;

  explicit HandlingMeter(Clock::time_point start) : start_(start) {}

  // Call when a handler has returned. Times must not decrease.
  void add(Clock::time_point began, Clock::time_point now, bool has_failed) {
    while (!periods_.empty() && now - periods_.front().start > kWindow) periods_.pop_front();
    if (periods_.empty() || now - periods_.back().start >= kPeriod) periods_.push_back({now});
    ++(has_failed ? periods_.back().failed : periods_.back().succeeded);
    periods_.back().busy += now - began;
  }

  // An idle consumer has no rate, and keeps its last handling time.
  wire::ConsumeStatus status(Clock::time_point now) const {
    wire::ConsumeStatus status;
    const double window_s = Seconds(std::min<Clock::duration>(kWindow, now - start_)).count();
    Seconds busy{};
    std::int64_t calls = 0;
    for (const Period& period : periods_) {
      busy += period.busy;
      calls += period.succeeded + period.failed;
      if (now - period.start > kWindow || window_s <= 0) continue;
      status.consume_ok_tps += static_cast<double>(period.succeeded) / window_s;
      status.consume_failed_tps += static_cast<double>(period.failed) / window_s;
    }
    if (calls > 0) status.consume_rt_ms = 1'000 * busy.count() / static_cast<double>(calls);
    return status;
  }

 private:
  using Seconds = std::chrono::duration<double>;
  static constexpr std::chrono::seconds kWindow{60};
  static constexpr std::chrono::seconds kPeriod{1};

  struct Period {
    Clock::time_point start;
    std::int64_t succeeded = 0;
    std::int64_t failed = 0;
    Clock::duration busy{};
  };

  Clock::time_point start_;
  std::deque<Period> periods_;
};

}  // namespace gantry::rocketmq

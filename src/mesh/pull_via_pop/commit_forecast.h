// Predicts when a push consumer will have finished a message. The consumer commits only in its next pull, so the proxy
// ends the waiting pull at that time. One such pull is enough for most messages.
#pragma once

#include <algorithm>
#include <cstdint>

namespace gantry::pull_via_pop {

class CommitForecast {
 public:
  static constexpr std::int64_t kShortestHoldMs = 25;
  static constexpr std::int64_t kLongestHoldMs = 1'000;  // A crash repeats the messages that finished in this time.

  // A commit has covered a message `age_ms` after its POP. The steps settle where five of six commits are in time.
  void on_commit(std::int64_t age_ms) {
    const auto age = static_cast<double>(age_ms);
    if (expected_ms_ == 0) expected_ms_ = age;
    expected_ms_ *= age > expected_ms_ + kShortestHoldMs ? 1.1 : 0.98;
    // A guess that is far off moves at once. Otherwise it would take many messages after the jobs have changed.
    expected_ms_ = std::clamp(expected_ms_, age / 4, age * 4 + kShortestHoldMs);
  }

  // How long to hold a pull whose queue's oldest uncommitted message has this age.
  std::int64_t hold_ms(std::int64_t age_ms) const {
    const std::int64_t left_ms = static_cast<std::int64_t>(expected_ms_) - age_ms;
    return std::clamp(left_ms > 0 ? left_ms : age_ms / 4, kShortestHoldMs, kLongestHoldMs);
  }

 private:
  double expected_ms_ = 0;
};

}  // namespace gantry::pull_via_pop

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

  // A pull has left a message of this age uncommitted. The age of a commit would not show that the forecast was too early,
  // because it includes the round trip to the client.
  void on_unfinished(std::int64_t age_ms) {
    if (static_cast<double>(age_ms) >= expected_ms_) expected_ms_ *= 1.1;
  }

  // A commit has covered a message of this age. The two steps settle where five of six pulls bring their commit, and the
  // upper bound lets the forecast follow at once when jobs become much shorter.
  void on_commit(std::int64_t age_ms) {
    const auto shortest = static_cast<double>(kShortestHoldMs);
    expected_ms_ = std::max(std::min(expected_ms_ * 0.98, 4 * static_cast<double>(age_ms)), shortest);
  }

  // How long to hold a pull whose queue's oldest uncommitted message has this age.
  std::int64_t hold_ms(std::int64_t age_ms) const {
    const std::int64_t left_ms = static_cast<std::int64_t>(expected_ms_) - age_ms;
    return std::clamp(left_ms > 0 ? left_ms : age_ms / 4, kShortestHoldMs, kLongestHoldMs);
  }

 private:
  double expected_ms_ = kShortestHoldMs;
};

}  // namespace gantry::pull_via_pop

// When the scaler reads a topic and group in the background: once for each poll that it expects, and repeatedly while a
// broker hangs and the polls are irregular. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include "lag/reading_rhythm.h"

namespace gantry::triggers {

class ReadSchedule {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Duration = Time::duration;

  static constexpr std::chrono::milliseconds kAhead{500};  // A reading is to end at most this long before its poll.
  static constexpr std::chrono::milliseconds kQuick{50};   // Such a reading has not waited for anything.
  static constexpr std::chrono::seconds kRetryPause{2};
  static constexpr std::chrono::minutes kHangRememberedFor{1};
  static constexpr std::chrono::minutes kRetriedFor{2};  // After the last poll.

  enum class Outcome { complete, partial, no_lag };

  void polled(Time now) {
    polls_.add(now);
    polled_at_ = now;
  }

  // A reading hangs if it lacks something after `slow`, which a timeout exceeds. A denial, a missing topic and an unlisted
  // broker are responses, and do not take that long.
  void ended(Outcome outcome, Time began, Time now, Duration slow) {
    took_ = now - began;
    ended_at_ = now;
    outcome_ = outcome;
    if (outcome != Outcome::complete && took_ >= slow) {
      timed_out_at_ = now;
    } else if (!is_same_hang(now)) {
      timed_out_at_.reset();
    }
  }

  bool hangs() const { return timed_out_at_.has_value(); }

  // Whether a reading should begin now. A poll makes it true only once. `max_age` is that of a cached reading.
  bool take_turn(Time now, Duration max_age) {
    const auto poll = polls_.next_after(std::max(now, served_poll_));
    if (poll && *poll - now <= kAhead + took_) {
      served_poll_ = *poll;
      if (*poll + kAhead - ended_at_ > max_age) return true;
    }
    if (!hangs() || now - polled_at_ > kRetriedFor) return false;
    // The retries let the first poll after a broker's return have a value. They cost only the brokers that respond.
    if (outcome_ == Outcome::no_lag) return now - ended_at_ >= kRetryPause - took_;
    return now - ended_at_ >= kRetryPause && !(poll && polls_.knows_all_pollers());
  }

 private:
  // A reading that joins another's attempt to connect waits only for the rest of the timeout.
  bool is_same_hang(Time now) const {
    return outcome_ != Outcome::complete && took_ >= kQuick && timed_out_at_ &&
           now - *timed_out_at_ < kHangRememberedFor;
  }

  lag::ReadingRhythm polls_;
  Time polled_at_{};
  Time served_poll_{};
  Time ended_at_{};  // These three describe the last reading.
  Duration took_{};
  Outcome outcome_ = Outcome::complete;
  std::optional<Time> timed_out_at_;
};

}  // namespace gantry::triggers

// When an idle workload gets one replica for a while. Only running consumers renew their group's offsets, and show the
// tags and topics that a release has added. Pure.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

namespace gantry::triggers {

inline constexpr std::chrono::milliseconds kDailyVisit = std::chrono::hours(24);

// The clock and the group's name set the time of each visit, so groups take turns and a restart does not move it.
class Visits {
 public:
  using Duration = std::chrono::milliseconds;

  // Takes a reading at `now`, which is Unix time, and returns whether a visit is going on.
  bool update(bool is_active, std::string_view group, Duration period, Duration now);

  Duration read_at() const { return read_at_; }

 private:
  std::optional<Duration> idle_since_;
  std::optional<Duration> began_at_;
  Duration read_at_{};
};

}  // namespace gantry::triggers

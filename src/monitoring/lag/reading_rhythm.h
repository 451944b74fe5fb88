// Predicts when a group is read again, so that its reports can be collected just before. KEDA and the HPA each poll at an
// interval of their own, so the gaps between readings are uneven. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <ranges>
#include <vector>

namespace gantry::lag {

class ReadingRhythm {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Counts a reading. Returns the shortest interval at which it is the third in a row, if there is one.
  std::optional<Time::duration> add(Time now) {
    constexpr std::size_t kTimesMax = 16;
    constexpr std::chrono::seconds kIntervalMin{1};
    if (!times_.empty() && now - times_.back() < kIntervalMin) return std::nullopt;
    std::optional<Time::duration> found;
    for (const Time second : times_ | std::views::reverse) {
      const Time::duration interval = now - second;
      const auto jitter = std::min<Time::duration>(interval / 5, std::chrono::seconds(1));
      const auto fits = [&](Time first) { return std::chrono::abs(second - first - interval) <= jitter; };
      const auto first = std::ranges::find_if(times_, fits);
      if (first == times_.end()) continue;
      found = std::min(interval, second - *first);
      break;
    }
    if (times_.size() == kTimesMax) times_.erase(times_.begin());
    times_.push_back(now);
    return found;
  }

 private:
  std::vector<Time> times_;
};

}  // namespace gantry::lag

// Predicts when a group is read again, so that its lag and its reports can be collected just before. KEDA and the HPA each
// poll at an interval of their own, so the gaps between readings are uneven. Pure.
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

  // Counts a reading, unless it follows the last within a second. Returns the interval after which its poller is expected
  // again, if the reading is at least the third in a row at that interval.
  std::optional<Time::duration> add(Time now) {
    constexpr std::size_t kTimesMax = 16;
    constexpr std::chrono::seconds kIntervalMin{1};
    if (!times_.empty() && now - times_.back() < kIntervalMin) return std::nullopt;
    // A second poller halfway between two polls of the first also makes three in a row, but not four.
    std::optional<Time::duration> found = shortest_interval(now, 4);
    if (!found) found = shortest_interval(now, 3);
    if (times_.size() == kTimesMax) times_.erase(times_.begin());
    times_.push_back(now);
    std::erase_if(expected_, [now](Time at) { return at <= now; });
    if (found) expected_.insert(std::ranges::upper_bound(expected_, now + *found), now + *found);
    regular_in_a_row_ = found ? regular_in_a_row_ + 1 : 0;
    return found;
  }

  // The first reading that is expected after `time`.
  std::optional<Time> next_after(Time time) const {
    const auto next = std::ranges::upper_bound(expected_, time);
    return next == expected_.end() ? std::nullopt : std::optional(*next);
  }

  // Whether the last readings all had an interval, so that there seems to be no further poller. Three readings include
  // one of KEDA's at the default intervals.
  bool knows_all_pollers() const { return regular_in_a_row_ >= 3; }

 private:
  // The shortest interval at which `now` ends a row of `count` readings.
  std::optional<Time::duration> shortest_interval(Time now, int count) const {
    for (const Time previous : times_ | std::views::reverse) {
      const Time::duration interval = now - previous;
      const auto jitter = std::min<Time::duration>(interval / 5, std::chrono::seconds(1));
      Time::duration shortest = interval;
      Time earliest = previous;
      int found = 2;
      for (; found < count; ++found) {
        const auto fits = [&](Time at) { return std::chrono::abs(earliest - at - interval) <= jitter; };
        const auto before = std::ranges::find_if(times_, fits);
        if (before == times_.end()) break;
        if (found == 2) shortest = std::min(shortest, earliest - *before);
        earliest = *before;
      }
      if (found == count) return shortest;
    }
    return std::nullopt;
  }

  std::vector<Time> times_;
  std::vector<Time> expected_;  // Sorted; one for each poller.
  std::size_t regular_in_a_row_ = 0;
};

}  // namespace gantry::lag

// Remembers which queries wait for a slow or unresponsive broker. Pure: time is an argument.
#pragma once

#include <algorithm>
#include <map>

#include "kafka/reader/lag_reader.h"

namespace gantry::kafka {

class SlowQueries {
 public:
  static constexpr std::size_t kEntriesMax = 40'000;  // then all are forgotten
  static constexpr std::chrono::seconds kStayStep{10};
  static constexpr std::chrono::seconds kStayMax{60};

  bool contains(const LagQuery& query) const {
    const auto entry = entries_.find(query);
    return entry != entries_.end() && entry->second.slow;
  }

  void was_quick(const LagQuery& query) { entries_.erase(query); }

  // Each failed brief attempt delays the other queries, so a query that keeps failing them gets fewer.
  void was_slow(const LagQuery& query, Clock::time_point now) {
    if (entries_.size() >= kEntriesMax) entries_.clear();
    Entry& entry = entries_[query];
    entry.slow = true;
    entry.slow_until = now + entry.next_stay;
    entry.next_stay = std::clamp(2 * entry.next_stay, kStayStep, kStayMax);
  }

  // A reading with the full timeouts succeeded.
  void was_read(const LagQuery& query, Clock::time_point now) {
    const auto entry = entries_.find(query);
    if (entry != entries_.end() && now >= entry->second.slow_until) entry->second.slow = false;
  }

 private:
  struct Entry {
    bool slow = false;
    Clock::time_point slow_until;
    std::chrono::seconds next_stay{0};
  };

  std::map<LagQuery, Entry> entries_;
};

}  // namespace gantry::kafka

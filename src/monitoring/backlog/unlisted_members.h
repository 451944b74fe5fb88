// Notices consumers that no broker lists, such as those behind Apache's proxy: their group's offsets advance. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace gantry::lag {

class UnlistedMembers {
 public:
  static constexpr std::int64_t kKeptForMs = 600'000;  // After the last advance.
  static constexpr std::size_t kGroupsMax = 50'000;    // Then all are forgotten.

  // Takes a reading with the sum of the group's offsets, and returns whether the group has unlisted members. One advance
  // is not enough: it can be an offset reset, or the last commit of a member that has left.
  bool update(const std::string& topic, const std::string& group, bool is_listed, std::uint64_t progress,
              std::int64_t now_ms) {
    const std::pair key(topic, group);
    if (is_listed) {
      groups_.erase(key);
      return false;
    }
    if (groups_.size() >= kGroupsMax) groups_.clear();
    Group& seen = groups_.try_emplace(key, Group{progress, now_ms}).first->second;
    if (now_ms - seen.advanced_at_ms >= kKeptForMs) seen.advances = 0;
    if (std::exchange(seen.progress, progress) < progress) {
      seen.advanced_at_ms = now_ms;
      if (seen.advances < 2) ++seen.advances;
    }
    return seen.advances == 2;
  }

 private:
  struct Group {
    std::uint64_t progress = 0;
    std::int64_t advanced_at_ms = 0;
    int advances = 0;
  };

  std::map<std::pair<std::string, std::string>, Group> groups_;  // By topic and group.
};

}  // namespace gantry::lag

#include "backlog/group_memory.h"

namespace gantry::lag {

void RecentModes::update(const std::string& topic, const std::string& group, GroupProfile& profile,
                         std::int64_t now_ms) {
  constexpr std::size_t kModesMax = 50'000;  // Then all are forgotten.
  constexpr std::int64_t kPopKeptForMs = 3'600'000, kBroadcastKeptForMs = 600'000;
  const std::pair key(topic, group);
  if (profile.broadcasting || profile.pop) {
    if (modes_.size() >= kModesMax) modes_.clear();
    modes_[key] = {profile.broadcasting, now_ms + (profile.broadcasting ? kBroadcastKeptForMs : kPopKeptForMs)};
    return;
  }
  const auto found = modes_.find(key);
  if (found == modes_.end()) return;
  if (now_ms >= found->second.until_ms || (found->second.broadcasting && profile.connected)) {
    modes_.erase(found);
    return;
  }
  profile.broadcasting = found->second.broadcasting;
  profile.pop = !profile.broadcasting;
}

}  // namespace gantry::lag

#include "source_kafka/restoring.h"

#include <map>

namespace gantry::source_kafka {

std::int64_t restoring_partitions(const TrackedLag& reading, std::chrono::milliseconds commit_interval) {
  const kafka::GroupLag& group = reading.group;
  if (!group.has_state || commit_interval.count() == 0) return 0;
  struct Member {
    std::int64_t overdue = 0;
    bool is_behind = false;
    bool has_committed = false;
  };
  std::map<std::string_view, Member> members;
  for (std::size_t i = 0; i < reading.progress.size(); ++i) {
    const CommitProgress& progress = reading.progress[i];
    if (group.description && progress.owner.empty()) continue;
    Member& member = members[progress.owner];
    if (progress.stalled_for < commit_interval * 5 / 4) {
      member.is_behind |= progress.lag_at_commit > 0;
      member.has_committed = true;
    } else if ((progress.moved || !group.description) && progress.stalled_for < kRestoreTimeMax) {
      ++member.overdue;
    }
  }
  std::int64_t restoring = 0;
  for (const auto& [name, member] : members) {
    if (!member.is_behind && (group.description || member.has_committed)) restoring += member.overdue;
  }
  return restoring;
}

}  // namespace gantry::source_kafka

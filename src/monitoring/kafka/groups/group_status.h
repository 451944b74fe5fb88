// Judges whether a group keeps up, from a series of readings and without a lag threshold. Pure: time is an argument.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "kafka/groups/group_lag.h"

namespace gantry::kafka {

// From best to worst. A group has the status of its worst partition.
enum class GroupStatus {
  ok,       // records are committed within the window
  behind,   // commits advance, but a record has waited for the whole window
  stalled,  // a record has waited for the whole window, without a commit in its partition
  stopped,  // the same, and the group has no members
};

std::string_view to_string(GroupStatus status);

// The partitions without a commit whose member has committed in another. Such a member may have started at their end, as
// auto.offset.reset=latest does, and then commits nothing until a record arrives.
std::set<TopicPartition> passed_over_partitions(const GroupLag& group);

// Follows one group. A passed-over partition that gets no records does not count, because its member would have
// committed there by now if it were reading from the start; if that member is behind, its other partitions show it.
class StatusTracker {
 public:
  // Empty while a lag is unknown, or a backlog has not been watched for long enough, unless another partition is not ok.
  std::optional<GroupStatus> update(const GroupLag& group, Clock::duration window, Clock::time_point now);

 private:
  struct History {
    std::int64_t awaited_end = 0;  // the log end at `waiting_since`
    Clock::time_point waiting_since;
    std::optional<std::int64_t> committed;
    Clock::time_point committed_at;
    bool drained = false;
    std::optional<GroupStatus> verdict;  // ok or behind: how long the last awaited end took
  };

  // `now` is the history of a partition with lag, as if it began with this reading.
  static History continued(const History& before, History now, Clock::duration window);

  std::map<TopicPartition, History> partitions_;
};

}  // namespace gantry::kafka

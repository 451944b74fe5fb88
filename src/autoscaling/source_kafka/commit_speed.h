// Measures how fast a group's members are from the times of their commits. Pure: time comes with the readings.
//
// If a commit leaves records that had already arrived, the member is busy until its next commit. That holds for a client
// that commits each poll or record. The time includes the commit and the fetch, so the result is a little too low.
#pragma once

#include <optional>
#include <vector>

#include "kafka/groups/group_lag.h"

namespace gantry::source_kafka {

// Whether the group is stable and small enough to be read very often, and all its offsets are work.
bool can_time_commits(const kafka::GroupLag& group);

class CommitSpeedMeter {
 public:
  // Measures the members of one listener, because each has its own handler.
  CommitSpeedMeter(const kafka::GroupDescription& group, const kafka::Listener& listener);

  // Takes readings that are close together. Those of a group with other assignments are meaningless.
  void add(const kafka::GroupLag& group, kafka::Clock::time_point now);

  // Records a second of one member. Empty if there were too few commits, or if their times did not follow the number of
  // records: so for timed commits, batch listeners, and handlers that are faster than the readings.
  std::optional<double> speed() const;

 private:
  struct Member {
    std::vector<kafka::TopicPartition> partitions;
    std::optional<std::int64_t> committed{};  // these two are sums, at the last reading
    std::int64_t log_end = 0;
    std::optional<kafka::Clock::time_point> busy_since{};
  };
  // The work between two commits, or a sum of several.
  struct Work {
    double commits = 0;
    double records = 0;
    double seconds = 0;

    void add(const Work& more) { *this = {commits + more.commits, records + more.records, seconds + more.seconds}; }
  };

  void follow(Member& member, const kafka::GroupLag& group, kafka::Clock::time_point now);

  std::vector<Member> members_;
  std::vector<Work> work_;
  bool has_caught_up_ = false;  // A group that commits one too low never does, and would always look busy.
  std::vector<kafka::Clock::time_point> read_at_;
};

}  // namespace gantry::source_kafka

// Measures how long a group's partitions stop when its size changes. Pure: time comes with the readings.
//
// Brokers show only commits, so a pause is a gap between two commits that is longer than the commit interval. A
// partition does not pause while its member works off a backlog in another one, or while a transaction is open.
#pragma once

#include <optional>
#include <vector>

#include "source_kafka/commit_progress.h"

namespace gantry::source_kafka {

class PauseMeter {
 public:
  // A gap belongs to a change of size if it begins within this time after the members or ready replicas last changed.
  static constexpr std::chrono::minutes kSettlingTime{2};
  static constexpr std::chrono::minutes kResizeTimeMax{30};  // later assignments are not caused by the change of size
  static constexpr std::chrono::hours kKeepFor{24};  // so that a long pause does not prevent all later measurements

  // Takes two successive readings, and `interrupted` if one failed between them. Returns the longer of the longest gaps
  // at the last scale-out and the last scale-in, or nothing if neither was measured.
  std::optional<CommitGap> update(const TrackedLag& before, const TrackedLag& now, bool interrupted);
  std::optional<CommitGap> scale_in_gap() const {
    return scale_in_.transform([](const auto& one) { return one.gap; });
  }

 private:
  using Time = kafka::Clock::time_point;

  struct Resize {
    bool is_scale_out = false;
    Time started_at;
    Time changed_at;
    std::optional<Time> not_before;  // a gap before this has another cause; empty: members can leave unnoticed
    bool is_assigned = false;        // the group has followed the change
    bool has_commit = false;         // since `changed_at`
    CommitGap longest{};
  };
  struct Measurement {
    CommitGap gap;
    Time at;
  };

  void follow_size(const TrackedLag& before, const TrackedLag& now);
  bool was_stopped(std::size_t partition, Time at) const;
  void follow_commits(const TrackedLag& before, const TrackedLag& now);
  void record_gap(std::size_t partition, Time last_seen, Time now);

  std::vector<std::optional<Time>> waiting_since_;   // for each partition
  std::vector<CommitProgress::Duration> last_gaps_;  // the same: the time until its last commit
  std::optional<Resize> resize_;
  std::optional<Measurement> scale_out_;
  std::optional<Measurement> scale_in_;
};

// The part of `gap` that the consumers' commit interval does not explain, in seconds.
double pause_s_of(CommitGap gap, std::chrono::seconds commit_interval);

}  // namespace gantry::source_kafka

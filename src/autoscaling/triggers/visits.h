// When an idle workload gets one replica for a while. Only running consumers renew their group's offsets, and show the
// tags and topics that a release has added. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string_view>

namespace gantry::triggers {

inline constexpr std::chrono::milliseconds kDailyVisit = std::chrono::hours(24);

// The clock and the workload's name set the time of each visit. So workloads take turns, the triggers of one agree, and
// a restart does not move it. All times are Unix times.
class Visits {
 public:
  using Duration = std::chrono::milliseconds;

  struct Reading {
    Duration at{};
    Duration period{};
    bool is_active = false;
    bool has_members = false;
    std::optional<std::size_t> uncommitted_queues{};
  };

  // Takes a reading, and returns whether a visit is due. It stays due until begin() or skip().
  bool update(const Reading& reading, std::string_view workload);
  void begin();
  void skip();

  // Whether a visit is going on, as of the last reading.
  bool is_going_on() const;
  // The same for a ScaledJob, whose visit lasts for one poll, so that it starts one job. A poll reads the value and then
  // the activity, and `is_new_poll` marks the first of these.
  bool starts_job(bool is_new_poll);

  Duration read_at() const { return read_at_; }

 private:
  Duration length() const;

  Duration read_at_{};
  Duration period_{};
  std::optional<Duration> idle_since_;
  std::optional<Duration> had_members_at_;
  std::optional<Duration> settled_at_;  // when a visit last began, or was skipped
  std::optional<Duration> began_at_;
  std::optional<Duration> starts_at_;  // of the visit that is owed
  std::optional<std::size_t> uncommitted_queues_;
  bool has_new_queue_ = false;
  int polls_ = 0;  // in this visit
};

}  // namespace gantry::triggers

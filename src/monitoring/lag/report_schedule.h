// Decides which members of a group to request a report from, and keeps their latest reports. Pure.
//
// One member at a time is enough to follow the handling time. Many are needed only while an offset trails, because only
// its owner can tell a slow message from a backlog.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backlog/consumer_reports.h"
#include "backlog/reading.h"

namespace gantry::lag {

// Shares a fixed rate of requests among the groups whose offsets trail. An outage can make all groups trail at once, and
// their reports would then cost more CPU than their readings.
class ReportBudget {
 public:
  static constexpr double kRequestsPerSecond = 200;
  static constexpr std::size_t kSampleMin = 2, kSampleMax = 16;

  // Counts one round, and returns the most members that it may ask. Times must not decrease.
  std::size_t take_round(std::int64_t now_ms);

 private:
  double rounds_per_second_ = 0;  // a mean over about a minute
  std::int64_t updated_ms_ = 0;
};

class ReportSchedule {
 public:
  static constexpr std::int64_t kIntervalMs = 8'000;  // between rounds; a consumer's means change every 10 s
  static constexpr std::int64_t kRetryMs = 120'000;   // for a member that gave no report, and after a denial
  using Members = std::vector<std::string>;           // Their IDs, sorted.

  // Call with each reading. Returns the members that are due; each needs a call of one of the functions below. They are
  // `count` if that is given, and otherwise one, or what `budget` allows while an offset trails.
  std::vector<std::string> take_due(const LagReading& reading, const Members& members, std::int64_t now_ms,
                                    ReportBudget& budget, std::optional<std::size_t> count = {});
  // `report` is null if the member gave none.
  void on_response(const std::string& member, std::shared_ptr<const ConsumerReport> report, std::int64_t now_ms);
  // The request was not sent. The member keeps its report, and is due again after the usual interval.
  void on_withheld(const std::string& member);
  void on_denied(const std::string& member, std::string reason, std::int64_t now_ms);

  std::shared_ptr<const ConsumerReports> reports() const;

 private:
  struct Member {
    std::shared_ptr<const ConsumerReport> report;
    std::int64_t due_ms = 0;
    bool is_in_flight = false;
  };
  struct EndOffsets {
    std::int64_t at_ms = 0;
    std::vector<std::int64_t> offsets;
  };

  bool has_old_lag(const LagReading& reading, std::int64_t now_ms);

  std::map<std::string, Member> members_;
  std::map<std::string, EndOffsets> ends_;  // by topic
  std::int64_t next_round_ms_ = 0;
  std::int64_t denied_until_ms_ = 0;
  std::string denied_;
};

}  // namespace gantry::lag

// What is known of one consumer's reports.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>

#include "rocketmq/report_query.h"

namespace gantry::lag {

using ReportTime = std::chrono::steady_clock::time_point;

struct MemberState {
  std::optional<rocketmq::ReceivedReport> report;  // The last one that arrived.
  std::optional<rocketmq::NoReport> failure;       // Of the last request that had its turn.
  ReportTime failing_since;
  std::optional<ReportTime> absent_at;  // The last reading before it joined, if there was one.
  std::optional<ReportTime> tried_at;   // Of its last report or failure.
  bool is_wanted = false;               // A request is queued or in flight.
};

struct GroupReports {
  static constexpr std::chrono::seconds kReportKeptFor{60};

  std::map<std::string, MemberState> members;  // Those that the brokers list.
  ReportTime first_read_at;
  ReportTime previous_read_at;
  // Since when the group has had failing members that never reported. It outlasts them, so that each pod of a rolling
  // update is not awaited again.
  std::optional<ReportTime> silent_since;

  // Call it after the members or their states have changed.
  void track_silence() {
    bool has_reports = false, has_silent = false;
    for (const auto& [id, member] : members) {
      has_reports = has_reports || member.report;
      if (member.report || !member.failure) continue;
      has_silent = true;
      silent_since = std::min(silent_since.value_or(member.failing_since), member.failing_since);
    }
    if (has_reports && !has_silent) silent_since.reset();
  }

  // Whether the member's last report may stand for the present. A group that is read rarely has no newer ones.
  bool has_recent_report(const MemberState& member, ReportTime now) const {
    if (!member.report) return false;
    const ReportTime at = member.report->requested_at;
    return now - at <= kReportKeptFor || (!member.failure && at >= previous_read_at);
  }
};

// How long a reading may wait for reports.
struct ReportWait {
  static constexpr std::chrono::seconds kFirstReading{1};

  bool is_command = true;  // It has no later reading, so it waits for new reports.
  // A server waits only for a group of which it knows nothing yet, and only until then.
  ReportTime until = ReportTime::max();
};

}  // namespace gantry::lag

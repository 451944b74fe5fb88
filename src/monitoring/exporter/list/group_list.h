// The list of consumer groups that `gantry lag` prints, for RocketMQ and Kafka: its sums, its order, and the rates between
// two readings. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backlog/reading.h"

namespace gantry::exporter {

// A lag or a wait. It is a lower bound if only some of its parts are known.
struct Figure {
  std::optional<std::int64_t> at_least;  // Empty if nothing is known.
  bool is_complete = false;
  std::int64_t unconfirmed = 0;  // What an estimate adds to `at_least`.

  std::optional<std::int64_t> likely() const;
  std::optional<std::int64_t> exact() const { return is_complete ? likely() : std::nullopt; }
  lag::Certainty certainty() const;
};

// What happened between two readings. A figure is empty if they cannot tell.
struct LagTrend {
  std::optional<double> in_per_s;
  std::optional<double> out_per_s;
  std::optional<double> catch_up_s;  // Also empty if the lag did not fall.
  bool is_growing = false;           // The lag rose by more than the time between two commits explains.
};

// The backlog of a group in one topic, or in all of them.
struct LagRow {
  std::string name;
  Figure lag{};
  Figure oldest_age_ms{};
  std::optional<std::int64_t> end_offset{};  // The sum over all queues, which only serves for rates.
  std::optional<std::int64_t> consumers{};
  bool broadcasts = false;
  bool never_committed = false;
  bool is_left = false;             // The group's members consume only other topics.
  std::set<std::string> unknown{};  // Why a figure is unknown or a lower bound.
  std::set<std::string> estimates{};
  LagTrend trend{};
};

struct GroupRow : LagRow {
  std::vector<LagRow> topics{};
  std::optional<std::int64_t> retry{};

  // Whether it is known to have neither offsets nor subscriptions.
  bool is_unused() const { return topics.empty() && unknown.empty(); }
};

struct GroupList {
  std::vector<GroupRow> groups;
  std::set<std::string> unknown;  // Why groups may be missing.
  std::chrono::steady_clock::time_point read_at = std::chrono::steady_clock::now();
};

// The lag of such a reading changes as the scan for its filter goes on, so it gives no rates.
inline bool is_scan_unfinished(const lag::LagReading& reading) { return reading.filter && !reading.estimates.empty(); }

// Takes the end offset from the reading's queues, if it has them.
LagRow to_row(std::string name, const lag::LagReading& reading);

// Sums up `topics`. With a reason in `unknown`, the group may have further topics, so its sums are lower bounds.
GroupRow to_group_row(std::string name, std::vector<LagRow> topics, std::set<std::string> unknown = {});

// The groups that are really behind are first. A wait does not show that in a topic that the group has left or has never
// committed in, or after a day without consumers. Within each part, the longest wait is first. Then follow backlogs of
// unknown age, unknown lags, and the groups that are not behind.
void sort_by_wait(GroupList& list);

// The lag of all groups. Those that are unused or broadcast have none, and do not make it a lower bound.
Figure total_lag(const GroupList& list);

// Only complete lags give a trend. Messages that a filter skips count as arrived and as consumed.
LagTrend trend_between(const LagRow& before, const LagRow& after, std::chrono::duration<double> elapsed);

// Sets the trend of each group and topic of `after` that `before` has too.
void add_trends(const GroupList& before, GroupList& after);

}  // namespace gantry::exporter

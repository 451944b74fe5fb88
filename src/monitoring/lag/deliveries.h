// How many messages the brokers have handed to a POP group, and when. A consumer's report is older than the offsets that
// it is added to, and only what was delivered in between can be missing from it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lag/member_state.h"

namespace gantry::lag {

class Deliveries {
 public:
  using Offsets = std::map<std::string, std::uint64_t>;  // The sum of the group's offsets, by broker.

  // Call it with each reading. `own_share` of the offsets' advance are the group's own messages. If that is
  // unknown, the last known share counts, or else none: other groups' messages must not keep this one active.
  void add(const Offsets& offsets, std::optional<double> own_share, ReportTime read_at);
  // Every member of the last reading was accounted for, and together they hold this many messages. At most a quarter
  // of the reports are older than `reported_at`.
  void confirm(std::int64_t held, ReportTime reported_at);

  // The most that can have been delivered after `time`. Empty if no reading is that old.
  std::optional<std::int64_t> since(ReportTime time) const;
  // Whether the offsets have advanced by an unknown share after `time`, so that since() can be too low.
  bool has_unmeasured_since(ReportTime time) const { return unmeasured_at_ > time; }
  // The part of since() beyond twice what the group usually finishes in that time.
  std::int64_t unusual_since(ReportTime time) const;

 private:
  struct Point {
    ReportTime at;
    double delivered = 0;      // Since the first reading.
    double finished_rate = 0;  // Per second since the point before, as far as later reports prove it.
  };

  const Point* point_before(ReportTime time) const;
  double usual_rate() const;

  Offsets offsets_;  // Also of brokers that could not be read since, because they may have kept delivering.
  double own_share_ = 0;
  std::optional<ReportTime> unmeasured_at_;  // The last reading in which offsets had advanced by an unknown share.
  std::vector<Point> points_;
  std::optional<Point> confirmed_;           // The last reading that all reports have followed.
  std::int64_t held_ = 0, held_before_ = 0;  // At the last two such readings.
};

}  // namespace gantry::lag

#include "kafka/groups/end_history.h"

#include <algorithm>
#include <cmath>

namespace gantry::kafka {
namespace {

// The n records between two points divide that time into n + 1 equal parts.
Clock::time_point arrival_between(const EndHistory::Point& from, const EndHistory::Point& to, std::int64_t offset) {
  const double share = (static_cast<double>(offset - from.end) + 1) / (static_cast<double>(to.end - from.end) + 1);
  return from.at + std::chrono::duration_cast<Clock::duration>((to.at - from.at) * share);
}

}  // namespace

void EndHistory::add(Point point, std::int64_t position) {
  if (!points_.empty() && point.at - points_.back().at > kGapMax && point.end != points_.back().end) points_.clear();
  // Of a time without records, only the first and the last reading matter.
  if (points_.size() >= 2 && points_[points_.size() - 2].end == point.end) points_.pop_back();
  points_.push_back(point);
  const auto first_with_record = std::ranges::upper_bound(points_, position, {}, &Point::end);
  if (first_with_record != points_.begin()) points_.erase(points_.begin(), first_with_record - 1);
  if (points_.size() > kPointsMax) drop_one();
}

// The first two points stay, because they enclose the oldest waiting record.
void EndHistory::drop_one() {
  const auto gap_per_age = [&](std::size_t i) {
    const std::chrono::duration<double> gap = points_[i + 1].at - points_[i - 1].at;
    return gap / (points_.back().at - points_[i].at + std::chrono::seconds(1));
  };
  std::size_t least = 2;
  for (std::size_t i = 3; i + 1 < points_.size(); ++i) {
    if (gap_per_age(i) < gap_per_age(least)) least = i;
  }
  points_.erase(points_.begin() + static_cast<std::ptrdiff_t>(least));
}

std::optional<Clock::time_point> EndHistory::arrival_of(std::int64_t offset) const {
  const auto to = std::ranges::upper_bound(points_, offset, {}, &Point::end);
  if (to == points_.begin() || to == points_.end()) return std::nullopt;
  return arrival_between(*(to - 1), *to, offset);
}

}  // namespace gantry::kafka

#include "scaling/delay/evidence/offset_history.h"

#include <algorithm>
#include <cmath>

namespace gantry::scaling {
namespace {

constexpr double kReadingGapMaxSeconds = 150;
constexpr double kGapPerAge = 1.0 / 6;
constexpr double kSameOffset = 1e-3;

}  // namespace

bool OffsetHistory::continues(const FlowSample& sample, double at_s) const {
  if (points_.empty() || at_s - now().at_s > kReadingGapMaxSeconds) return false;
  return std::ranges::equal(now().partitions, sample.partitions,
                            [](const auto& before, const auto& next) { return next.produced >= before.produced; });
}

bool OffsetHistory::add(const FlowSample& sample, const Flow& flow) {
  const TimeScales& scales = flow.scales;
  Point point{static_cast<double>(sample.at_ms) / 1'000, 0, 0, std::vector<Offsets>(sample.partitions.size())};
  const bool continued = continues(sample, point.at_s);
  if (continued) {
    point.work = now().work;
  } else {
    points_.clear();
    commit_gaps_s_.assign(sample.partitions.size(), {});
  }
  const double step_s = continued ? point.at_s - now().at_s : 0;
  for (size_t i = 0; i < sample.partitions.size(); ++i) {
    Offsets& offsets = point.partitions[i];
    offsets = {sample.partitions[i].produced, sample.partitions[i].consumed(), static_cast<float>(scales.commit / 2)};
    point.produced += offsets.produced;
    if (!continued) continue;
    const Offsets& last = now().partitions[i];
    point.work += (offsets.produced - last.produced) * flow.partitions[i].weight;
    // A commit is taken to lie halfway between the two readings around it.
    const bool committed = std::abs(offsets.consumed - last.consumed) > kSameOffset;
    offsets.commit_age_s = static_cast<float>(committed ? std::min(step_s, scales.commit) / 2
                                                        : std::min(last.commit_age_s + step_s, scales.commit));
    // A serial poller's commit that leaves older records behind ends a long poll, and shows no interval.
    const bool shows_interval =
        !sample.is_serial || last.idle_s == 0 || offsets.consumed >= last.produced - kSameOffset;
    if (committed && shows_interval)
      commit_gaps_s_[i] = {commit_gaps_s_[i].back(), last.idle_s > 0 ? last.idle_s + static_cast<float>(step_s) : 0};
    if (!committed && last.produced - last.consumed > kSameOffset)
      offsets.idle_s = last.idle_s + static_cast<float>(step_s);
  }
  // An interval repeats, and an outage does not.
  std::vector<float> gaps_s(commit_gaps_s_.size());
  std::ranges::transform(commit_gaps_s_, gaps_s.begin(), [](const auto& two) { return std::ranges::min(two); });
  const auto middle = gaps_s.begin() + (std::ssize(gaps_s) - 1) / 2;
  std::ranges::nth_element(gaps_s, middle);
  typical_gap_s_ = std::max<double>(*middle, typical_gap_s_ * std::exp(-step_s / scales.history()));
  for (const UnseenArrivals& unseen : sample.unseen)
    add_unseen(unseen, flow.partitions[unseen.partition].weight, point.at_s);
  points_.push_back(std::move(point));
  thin_out(scales);
  return continued;
}

// Spreads them over their time. It lowers the earlier points, so that nobody who kept one of their values sees a burst.
void OffsetHistory::add_unseen(const UnseenArrivals& unseen, double weight, double at_s) {
  const double span_s = at_s - static_cast<double>(unseen.since_ms) / 1'000;
  if (span_s <= 0) return;
  for (Point& point : points_) point.work -= unseen.messages * weight * std::min(1.0, (at_s - point.at_s) / span_s);
}

void OffsetHistory::thin_out(const TimeScales& scales) {
  const double now_s = now().at_s;
  const double gap_min_s = std::min(scales.rate_window(), scales.throughput_window()) / 3;
  // The last two points stay, because they show the latest step.
  for (size_t i = 1; i + 2 < points_.size(); ++i) {
    const double gap_s = points_[i + 1].at_s - points_[i - 1].at_s;
    if (gap_s <= std::max(gap_min_s, kGapPerAge * (now_s - points_[i + 1].at_s)))
      points_.erase(points_.begin() + static_cast<std::ptrdiff_t>(i));
  }
  while (points_.size() > 2 && now_s - points_[1].at_s >= scales.history()) points_.erase(points_.begin());
}

const OffsetHistory::Point* OffsetHistory::newest_until(double at_s) const {
  const auto newer = std::ranges::upper_bound(points_, at_s, {}, &Point::at_s);
  return newer == points_.begin() ? nullptr : &*std::prev(newer);
}

double OffsetHistory::mean_rate(size_t partition) const {
  const Point& first = points_.front();
  const double span_s = now().at_s - first.at_s;
  return span_s > 0 ? (now().partitions[partition].produced - first.partitions[partition].produced) / span_s : 0;
}

double OffsetHistory::consume_rate(const Point& from, const Point& to, size_t partition) {
  const Offsets &first = from.partitions[partition], &last = to.partitions[partition];
  const double span_s = to.at_s - from.at_s - last.commit_age_s + first.commit_age_s;
  return span_s > 0 ? std::max(0.0, last.consumed - first.consumed) / span_s : 0;
}

double OffsetHistory::work_rate(const Point& from, const Point& to, const Flow& flow) {
  double rate = 0;
  for (size_t i = 0; i < to.partitions.size(); ++i) rate += consume_rate(from, to, i) * flow.partitions[i].weight;
  return rate;
}

double OffsetHistory::produced_at(size_t partition, double age_s) const {
  const double at_s = now().at_s - age_s;
  const Point* from = newest_until(at_s);
  if (from == nullptr)
    return points_.front().partitions[partition].produced - (points_.front().at_s - at_s) * mean_rate(partition);
  if (from == &now()) return from->partitions[partition].produced;
  const Point* to = from + 1;
  return std::lerp(from->partitions[partition].produced, to->partitions[partition].produced,
                   (at_s - from->at_s) / (to->at_s - from->at_s));
}

double OffsetHistory::age_at(size_t partition, double offset) const {
  size_t first = points_.size();  // the first point that has the message
  while (first > 0 && points_[first - 1].partitions[partition].produced > offset + kSameOffset) --first;
  if (first == points_.size()) return 0;
  const Point& to = points_[first];
  const double later = to.partitions[partition].produced - offset;
  if (first == 0) {
    const double rate = mean_rate(partition);
    return now().at_s - to.at_s + (rate > 0 ? std::max(0.0, later - 1) / rate : 0);
  }
  // The n messages between two points divide that time into n + 1 equal parts.
  const Point& from = points_[first - 1];
  const double arrived = to.partitions[partition].produced - from.partitions[partition].produced;
  return now().at_s - to.at_s + (to.at_s - from.at_s) * later / (arrived + 1);
}

}  // namespace gantry::scaling

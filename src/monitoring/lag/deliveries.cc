#include "lag/deliveries.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <iterator>
#include <utility>

namespace gantry::lag {
namespace {

double seconds_between(ReportTime from, ReportTime to) { return std::chrono::duration<double>(to - from).count(); }

std::int64_t whole_messages(double messages) { return std::llround(std::ceil(std::clamp(messages, 0.0, 1e15))); }

}  // namespace

void Deliveries::add(const Offsets& offsets, std::optional<double> own_share, ReportTime read_at) {
  constexpr std::chrono::minutes kKeptFor{15};
  constexpr std::size_t kPointsMax = 512;
  const ReportTime now = points_.empty() ? read_at : std::max(read_at, points_.back().at);
  double delivered = points_.empty() ? 0 : points_.back().delivered;
  own_share_ = own_share.value_or(own_share_);
  for (const auto& [broker, offset] : offsets) {
    const std::uint64_t before = std::exchange(offsets_.try_emplace(broker, offset).first->second, offset);
    if (offset <= before) continue;
    delivered += static_cast<double>(offset - before) * own_share_;
    if (!own_share) unmeasured_at_ = now;
  }
  // A time without deliveries needs only its start, and the last readings.
  if (points_.size() >= 3 && points_[points_.size() - 3].delivered == delivered) points_.erase(points_.end() - 2);
  points_.push_back({now, delivered});
  while (points_.size() > kPointsMax || (points_.size() > 2 && now - points_[1].at > kKeptFor))
    points_.erase(points_.begin());
}

// Reports prove something only about the deliveries before them. They can already hold later ones, so the rise is taken
// from the lower of the two counts before.
void Deliveries::confirm(std::int64_t held, ReportTime reported_at) {
  const auto later = std::ranges::upper_bound(points_, reported_at, {}, &Point::at);
  if (later == points_.begin()) return;
  Point& to = *std::prev(later);
  if (confirmed_ && to.at <= confirmed_->at) return;
  const Point from = confirmed_.value_or(points_.front());
  const std::int64_t rise = std::max<std::int64_t>(0, held - std::min(held_before_, held_));
  const double finished = std::max(0.0, to.delivered - from.delivered - static_cast<double>(rise));
  to.finished_rate = finished / std::max(1.0, seconds_between(from.at, to.at));
  held_before_ = confirmed_ ? held_ : held;
  held_ = held;
  confirmed_ = to;
}

const Deliveries::Point* Deliveries::point_before(ReportTime time) const {
  const auto later = std::ranges::upper_bound(points_, time, {}, &Point::at);
  return later == points_.begin() ? nullptr : &*std::prev(later);
}

std::optional<std::int64_t> Deliveries::since(ReportTime time) const {
  const Point* from = point_before(time);
  if (from == nullptr) return std::nullopt;
  return whole_messages(points_.back().delivered - from->delivered);
}

// The latest rate, or one that was reached three times. A burst that comes more often than the HPA's five minutes must
// count as usual, or the group would never shrink.
double Deliveries::usual_rate() const {
  if (points_.size() < 3 || !confirmed_) return 0;
  std::vector<double> rates(points_.size());
  std::ranges::transform(points_, rates.begin(), &Point::finished_rate);
  std::ranges::nth_element(rates, rates.begin() + 2, std::greater());
  return std::max(rates[2], confirmed_->finished_rate);
}

std::int64_t Deliveries::unusual_since(ReportTime time) const {
  const Point* from = point_before(time);
  if (from == nullptr || from->delivered == points_.back().delivered) return 0;
  const double usual = usual_rate() * seconds_between(from->at, points_.back().at);
  return whole_messages(points_.back().delivered - from->delivered - (2 * usual));
}

}  // namespace gantry::lag

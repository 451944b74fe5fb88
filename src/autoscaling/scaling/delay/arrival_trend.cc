#include "scaling/delay/arrival_trend.h"

#include <algorithm>
#include <cmath>
#include <functional>

namespace gantry::scaling {
namespace {

using Point = OffsetHistory::Point;

constexpr double kShareSeconds = 300;
constexpr double kFirstAverageSeconds = 55;
constexpr double kSteepRise = 2;
constexpr double kFirstRiseMax = 3;
constexpr size_t kRisesAboveMargin = 2;

double rate_between(const Point& from, const Point& to) {
  return (to.produced - from.produced) / (to.at_s - from.at_s);
}

// The lower rate of the last two windows. In a shorter history, the windows are as long as it allows.
double rate_seen_twice(const OffsetHistory& history, double window_s, bool is_urgent) {
  const Point &first = history.points().front(), &now = history.now();
  const Point* middle = history.before(now, std::min(window_s, (now.at_s - first.at_s) / 2));
  if (middle == &first || middle == &now || middle->at_s == first.at_s) return rate_between(first, now);
  const Point* start = history.before(*middle, window_s);
  const double earlier = rate_between(start != nullptr ? *start : first, *middle), later = rate_between(*middle, now);
  // A steep rise cannot wait for a second window. If it was a batch, this adds little to its backlog.
  return later > kSteepRise * earlier && is_urgent ? std::min(later, kFirstRiseMax * earlier)
                                                   : std::min(earlier, later);
}

}  // namespace

void ArrivalTrend::measure_shares(const OffsetHistory& history, Flow& flow) {
  const Point& now = history.now();
  const Point& last = history.points().size() > 1 ? *(&now - 1) : now;
  if (&last == &now) recent_arrivals_.assign(now.partitions.size(), 0);
  const double kept = std::exp((last.at_s - now.at_s) / kShareSeconds);
  double total = 0;
  for (size_t i = 0; i < recent_arrivals_.size(); ++i) {
    recent_arrivals_[i] = recent_arrivals_[i] * kept + now.partitions[i].produced - last.partitions[i].produced;
    total += recent_arrivals_[i];
  }
  const double mean = total / static_cast<double>(recent_arrivals_.size());
  const double by_chance = 3 * std::sqrt(mean) + 1;
  const auto is_usual = [&](double arrivals) { return std::abs(arrivals - mean) <= by_chance; };
  double usual_total = 0, usual_count = 0;
  for (const double arrivals : recent_arrivals_) {
    if (!is_usual(arrivals)) continue;
    usual_total += arrivals;
    ++usual_count;
  }
  for (size_t i = 0; i < recent_arrivals_.size(); ++i) {
    const double arrivals = is_usual(recent_arrivals_[i]) ? usual_total / usual_count : recent_arrivals_[i];
    flow.partitions[i].share = total > 1e-9 ? arrivals / total : 1 / usual_count;
  }
}

void ArrivalTrend::measure_margin(const Point& now, Flow& flow) {
  if (minute_ && now.at_s - minute_->start_s >= kReactionSeconds * (1 - OffsetHistory::kJitter)) {
    const double rate = (now.produced - minute_->produced) / (now.at_s - minute_->start_s);
    rises_.at(next_rise_++ % rises_.size()) = static_cast<float>(std::max(0.0, rate - minute_->rate));
    auto sorted = rises_;
    std::ranges::nth_element(sorted, sorted.begin() + kRisesAboveMargin, std::greater());
    margin_ = sorted[kRisesAboveMargin];
    minute_.reset();
  }
  if (!minute_) minute_ = Minute{now.at_s, now.produced, flow.arrival_rate};
  flow.margin = margin_;
}

void ArrivalTrend::update(const OffsetHistory& history, Flow& flow) {
  const Point& now = history.now();
  measure_shares(history, flow);
  const Point* start = history.before(now, std::min(2 * scales_.rate_window(), kFirstAverageSeconds));
  flow.rates_known = start != nullptr;
  flow.average_known = history.before(now, kFirstAverageSeconds) != nullptr;
  if (!flow.rates_known) return minute_.reset();

  const double span_s = now.at_s - start->at_s;
  flow.arrived = now.produced - start->produced;
  flow.arrival_rate = rate_seen_twice(history, scales_.rate_window(), true);
  flow.average_rate = rate_seen_twice(history, scales_.average_window(), false);
  for (size_t i = 0; i < now.partitions.size(); ++i) {
    const OffsetHistory::Offsets &from = start->partitions[i], &to = now.partitions[i];
    flow.partitions[i].arrival_rate = (to.produced - from.produced) / span_s;
    flow.partitions[i].consume_rate = std::max(0.0, to.consumed - from.consumed) / span_s;
  }
  measure_margin(now, flow);
}

}  // namespace gantry::scaling

#include "scaling/delay/size/arrival_log.h"

#include <algorithm>
#include <cmath>

#include "scaling/delay/hpa_timing.h"

namespace gantry::scaling {
namespace {

constexpr size_t kLoggedSteps = 300;
constexpr double kStepsInLongTarget = 20;

}  // namespace

void ArrivalLog::restart(double now_s, double total, double target_s) {
  totals_.assign(1, total);
  step_s_ = std::max(std::min(HpaTiming::kDefaultPeriodSeconds, target_s / 2), target_s / kStepsInLongTarget);
  last_step_s_ = now_s_ = now_s;
  total_ = total;
}

void ArrivalLog::add(double now_s, double total) {
  while (last_step_s_ + step_s_ <= now_s) {
    last_step_s_ += step_s_;
    if (totals_.size() == kLoggedSteps) totals_.erase(totals_.begin());
    totals_.push_back(std::lerp(total_, total, (last_step_s_ - now_s_) / (now_s - now_s_)));
  }
  now_s_ = now_s;
  total_ = total;
}

double ArrivalLog::amount(double last_s) const {
  if (last_s < open_s()) return (total_ - totals_.back()) * last_s / open_s();
  const size_t last = totals_.size() - 1;
  const double position = std::max(0.0, static_cast<double>(last) - ((last_s - open_s()) / step_s_));
  const auto step = static_cast<size_t>(position);
  return total_ - std::lerp(totals_[step], totals_[std::min(step + 1, last)], position - static_cast<double>(step));
}

double ArrivalLog::rate(double last_s) const {
  const double span_s = std::min(last_s, length_s());
  return span_s > 0 ? amount(span_s) / span_s : 0;
}

ArrivalLog::Burst ArrivalLog::largest_burst(size_t steps) const {
  const double levels = static_cast<double>(steps) / kLevelSteps;
  Burst largest;
  for (size_t start = kLevelSteps; start + steps < totals_.size(); ++start) {
    const double amount = totals_[start + steps] - totals_[start];
    const double at_level = (totals_[start] - totals_[start - kLevelSteps]) * levels;
    largest = {std::max(largest.amount, amount), std::max(largest.rise, amount - at_level)};
  }
  return largest;
}

int32_t ArrivalLog::count_misses(double throughput, double wait_s, double last_s, double backlog) const {
  const double allowed = throughput * wait_s;
  bool has_missed = backlog > allowed;
  int32_t misses = has_missed ? 1 : 0;
  const size_t steps = std::min(totals_.size() - 1, static_cast<size_t>(std::ceil(last_s / step_s_)));
  for (size_t end = totals_.size() - steps; end < totals_.size(); ++end) {
    backlog += totals_[end] - totals_[end - 1] - (throughput * step_s_);
    if (backlog > allowed && !has_missed) ++misses;
    has_missed = backlog > allowed || (has_missed && backlog > 0);
    // A real group would have grown, so the excess does not delay the next burst.
    backlog = std::clamp(backlog, 0.0, allowed);
  }
  return misses;
}

}  // namespace gantry::scaling

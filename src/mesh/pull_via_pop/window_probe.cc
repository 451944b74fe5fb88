#include "pull_via_pop/window_probe.h"

#include <algorithm>
#include <cmath>

namespace gantry::pull_via_pop {

bool WindowProbe::advance(std::int64_t unfinished, bool is_full, std::int64_t now_ms) {
  if (unfinished == 0) pause_since_ms_ = now_ms;
  if (room(unfinished) > 1) limit_ = probes_ = 0;  // Messages were released.
  if (!is_full) full_since_ms_ = now_ms;
  const std::int64_t full_ms = now_ms - full_since_ms_;
  const bool is_overdue = longest_pause_ms_ && static_cast<double>(full_ms) >= 2 * *longest_pause_ms_;
  if (full_ms < kFullMs || probes_ >= kProbesMax || (probes_ > 0 && !is_overdue)) return false;
  limit_ = unfinished + 1;
  ++probes_;
  full_since_ms_ = now_ms;
  return true;
}

bool WindowProbe::on_finished(std::int64_t count, std::int64_t now_ms) {
  constexpr double kKeptPerMessage = 0.99;
  if (count == 0) return false;
  const double earlier_ms = longest_pause_ms_.value_or(0) * std::pow(kKeptPerMessage, static_cast<double>(count));
  longest_pause_ms_ = std::max(earlier_ms, static_cast<double>(now_ms - pause_since_ms_));
  const bool has_probe = probes_ > 0;
  if (has_probe) last_probe_ms_ = now_ms - full_since_ms_;
  full_since_ms_ = pause_since_ms_ = now_ms;
  limit_ = probes_ = 0;
  return has_probe;
}

void WindowProbe::on_overtaken() { longest_pause_ms_ = static_cast<double>(last_probe_ms_); }

}  // namespace gantry::pull_via_pop

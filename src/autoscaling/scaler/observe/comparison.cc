#include "scaler/observe/comparison.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/words.h"

namespace gantry::scaler {

void SizeComparison::add(const Sample& sample) {
  const double step_s = sample.at_s - last_.at_s;
  if (last_.real && last_.chosen && step_s <= kGapSecondsMax) {
    seconds_ += step_s;
    real_replica_seconds_ += *last_.real * step_s;
    chosen_replica_seconds_ += *last_.chosen * step_s;
    if (last_.missed) missed_seconds_ += step_s;
  }
  longest_wait_s_ = std::max(longest_wait_s_, sample.wait_s);
  last_ = sample;
}

std::string SizeComparison::summary() const {
  constexpr double kHourSeconds = 3'600;
  const auto size_text = [](std::optional<std::int32_t> size) {
    return size ? plural(*size, "replica") : std::string("an unknown size");
  };
  std::string text = fmt::format("Observed only: the workload has {}, and Gantry would choose {}.",
                                 size_text(last_.real), size_text(last_.chosen));
  if (seconds_ == 0) return text;
  text += fmt::format(" In {:.1f} h it used {:.1f} replica-hours, against Gantry's {:.1f}", seconds_ / kHourSeconds,
                      real_replica_seconds_ / kHourSeconds, chosen_replica_seconds_ / kHourSeconds);
  if (longest_wait_s_) {
    text += fmt::format("; its longest wait was {:.0f} s, and it missed the target {:.1f} % of the time",
                        *longest_wait_s_, 100 * missed_seconds_ / seconds_);
  }
  return text + ".";
}

}  // namespace gantry::scaler

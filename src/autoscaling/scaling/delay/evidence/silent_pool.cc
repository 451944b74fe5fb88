#include "scaling/delay/evidence/silent_pool.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace gantry::scaling {
namespace {

// A slow replica's offsets also stall, but only briefly compared with the wait that builds up behind them.
constexpr double kStalledWaitShare = 0.25;
constexpr double kRiseByTargetSeconds = 14'400;

}  // namespace

void SilentPool::find_slow_message(const OffsetHistory& history, const Flow& flow, size_t index, double common_s,
                                   bool is_left_behind, PartitionFlow& partition) {
  const double stall_s = std::max(flow.stall_s, kStalledWaitShare * partition.oldest_s);
  for (const OffsetHistory::Point& point : history.points()) {
    if (point.partitions[index].idle_s >= stall_s) partition.steady_s = history.now().at_s - point.at_s;
  }
  const bool may_be_chance =
      partition.steady_s <= flow.scales.throughput_window() || partition.oldest_s < flow.chance_age_s();
  // An offset that moves and stays this old is a backlog, however it moves.
  if (!may_be_chance || partition.oldest_s <= common_s ||
      (!partition.stalled && partition.oldest_s > flow.scales.hung()))
    return;
  partition.hold = is_left_behind && partition.idle_s > flow.scales.hung() ? Hold::blocked : Hold::slow_message;
}

void SilentPool::learn_usual_age(double now_s, double age_s, const Flow& flow) {
  const double step_s = now_s - std::exchange(last_s_, now_s), target_s = flow.scales.target;
  if (!flow.rates_known || flow.arrived <= 0) return;
  const double highest_s = recent_s_ ? usual_s_ + step_s * target_s / kRiseByTargetSeconds : target_s;
  recent_s_ = std::lerp(age_s, recent_s_.value_or(age_s), std::exp(-step_s / TimeScales::kMinute));
  usual_s_ = std::min({*recent_s_, highest_s, target_s / 4});
}

}  // namespace gantry::scaling

#include "workload_model/thread_pool.h"

#include <algorithm>
#include <cmath>

namespace gantry::workload_model {
namespace {

constexpr double kMeansFadeSeconds = 30;  // the mean age in a window of a minute

}  // namespace

ThreadPool::ThreadPool(const Handlers& handlers, std::span<const double> started) : handlers_(handlers) {
  partitions_.reserve(started.size());
  for (const double offset : started) partitions_.push_back({offset, offset});
}

void ThreadPool::advance(std::int64_t now_ms, double step_s, double handling_s, std::span<const double> started) {
  if (step_s <= 0) return;
  const auto now = static_cast<double>(now_ms), slow_ms = static_cast<double>(handlers_.slow_ms);
  const double slow_share = handlers_.slow_share;
  const double usual_s = std::max(0.0, handling_s - slow_share * slow_ms / 1'000) / (1 - slow_share);
  double handled = 0;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    Partition& partition = partitions_[i];
    const double moved = std::max(0.0, started[i] - partition.started);
    if (slow_share > 0) {
      const double next_slow = -std::log(static_cast<double>(random_()) / std::minstd_rand::modulus) / slow_share;
      if (next_slow < moved) {
        const double started_ms = now - 1'000 * step_s * (1 - next_slow / moved);
        partition.slow.push_back({partition.started + next_slow, started_ms + slow_ms});
      }
    }
    while (!partition.slow.empty() && partition.slow.front().ends_ms <= now) partition.slow.pop_front();
    double finished = started[i] - moved / step_s * usual_s;
    if (!partition.slow.empty()) finished = std::min(finished, partition.slow.front().offset);
    partition.started = started[i];
    partition.finished = std::min(started[i], std::max(partition.finished, finished));
    partition.running = std::min(moved / step_s * handling_s, partition.started - partition.finished);
    handled += moved;
  }
  const double kept = std::exp(-step_s / kMeansFadeSeconds);
  seconds_ = seconds_ * kept + step_s;
  handled_ = handled_ * kept + handled;
  busy_s_ = busy_s_ * kept + handled * handling_s;
}

scaling::MemberReport::Topic ThreadPool::means(std::int32_t members) const {
  if (handled_ < 1) return {};
  return {.rate = handled_ / seconds_ / members, .handling_s = busy_s_ / handled_};
}

}  // namespace gantry::workload_model

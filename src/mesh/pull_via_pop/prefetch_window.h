// How many unfinished messages a consumer may hold. Left alone, a stock client prefetches 1,000 per queue and starves
// the others. The window has one message for each handler. A consumer that finishes messages quickly gets more, so that
// its handlers do not wait for the broker, but never more than it would start within a second.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>

namespace gantry::pull_via_pop {

class PrefetchWindow {
 public:
  // From now on, the consumer is processing `count` messages.
  void on_busy(std::int64_t count, std::int64_t now_ms) {
    if (now_ms > updated_ms_) {
      const auto elapsed_ms = static_cast<double>(now_ms - updated_ms_);
      work_ms_ += static_cast<double>(busy_) * elapsed_ms;
      last_moment_ *= std::exp(-elapsed_ms / kMomentMs);
      last_second_ *= std::exp(-elapsed_ms / kSecondMs);
      lately_ *= std::exp(-elapsed_ms / kSoonMs);
      updated_ms_ = now_ms;
    }
    busy_ = count;
  }

  void on_finished(std::int64_t count, std::int64_t now_ms) {
    if (count == 0) return;
    on_busy(busy_, now_ms);
    const auto finished = static_cast<double>(count);
    last_moment_ += finished;
    last_second_ += finished;
    lately_ += finished;
    finished_ms_ = now_ms;
    // The average covers about the last two messages of each handler.
    const double kept = std::exp(-finished / static_cast<double>(2 * busy_ + 2));
    work_ms_ *= kept;
    jobs_ = (jobs_ + finished) * kept;
    if (jobs_ > 0) job_ms_ = std::max(work_ms_ / jobs_, kShortestJobMs);
  }

  // `concurrency` is the number of messages that the consumer processes at once. Call on_busy() first.
  std::int64_t size(std::int64_t concurrency) const { return concurrency + spare(concurrency); }
  std::int64_t spare(std::int64_t concurrency) const {
    const auto handlers = static_cast<double>(concurrency);
    const double wanted = std::min(std::ceil(handlers / 2), last_second_) + last_moment_;
    return static_cast<std::int64_t>(std::min(wanted, handlers * kSecondMs / job_ms_));
  }
  // How many messages it finishes in three seconds, judged by what it has just done.
  std::int64_t finished_soon(std::int64_t concurrency) const {
    return static_cast<std::int64_t>(std::min(lately_, static_cast<double>(concurrency) * kSoonMs / job_ms_));
  }

  std::int64_t last_finished_ms() const { return finished_ms_; }

 private:
  static constexpr double kMomentMs = 200, kSecondMs = 1'000, kSoonMs = 3'000, kShortestJobMs = 0.01;

  double last_moment_ = 0, last_second_ = 0, lately_ = 0;  // Exponentially decaying counts of finished messages.
  double work_ms_ = 0, jobs_ = 0;  // Decaying sums of the handlers' time, and of what they finished in it.
  double job_ms_ = kShortestJobMs;
  std::int64_t busy_ = 0, updated_ms_ = 0, finished_ms_ = 0;
};

}  // namespace gantry::pull_via_pop

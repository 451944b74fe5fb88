#include "kafka/reader/lag_worker.h"

namespace gantry::kafka {
namespace {

SupervisedReader lane_reader(const ConnectionSettings& settings, Timeouts timeouts, Wait wait,
                             const std::shared_ptr<KnownBrokers>& known) {
  return {[=] { return std::make_unique<LagReader>(settings, timeouts, wait, known); },
          SupervisedReader::stuck_after(timeouts)};
}

}  // namespace

LagWorker::LagWorker(const ConnectionSettings& settings, Timeouts timeouts, Deliver deliver)
    : deliver_(std::move(deliver)),
      fast_{lane_reader(settings, timeouts, Wait::briefly, known_)},
      slow_{lane_reader(settings, timeouts, Wait::until_timeout, known_)},
      fast_thread_([this](const std::stop_token& stop) { run(fast_, stop); }),
      slow_thread_([this](const std::stop_token& stop) { run(slow_, stop); }) {}

void LagWorker::submit(LagQuery query) {
  const std::lock_guard lock(mutex_);
  Lane& lane = slow_queries_.contains(query) ? slow_ : fast_;
  lane.queue.push_back(std::move(query));
  lane.submitted.notify_one();
}

void LagWorker::cancel() {
  fast_thread_.request_stop();
  slow_thread_.request_stop();
}

void LagWorker::run(Lane& lane, const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    std::vector<LagQuery> batch;
    {
      std::unique_lock lock(mutex_);
      if (!lane.submitted.wait(lock, stop, [&] { return !lane.queue.empty(); })) return;
      batch.swap(lane.queue);
    }
    const auto started = Clock::now();
    std::vector<LagQuery> failed = read(lane, std::move(batch), stop);
    // The old connections may have sent a healthy group's coordinator lookup to the unresponsive broker.
    if (!failed.empty()) failed = read(lane, std::move(failed), stop);
    for (LagQuery& query : failed) {
      const std::lock_guard lock(mutex_);
      slow_queries_.was_slow(query, Clock::now());
      slow_.queue.push_back(std::move(query));
    }
    if (!failed.empty()) slow_.submitted.notify_one();
    std::this_thread::sleep_until(started + kBatchInterval);
  }
}

std::vector<LagQuery> LagWorker::read(Lane& lane, std::vector<LagQuery> batch, const std::stop_token& stop) {
  const bool fast = &lane == &fast_;
  auto attempts = lane.reader.run(
      [batch, fast](LagReader& reader) { return fast ? reader.read_once(batch) : reader.read_with_retries(batch); },
      stop);
  if (!attempts) attempts = std::vector(batch.size(), LagAttempt{std::unexpected(attempts.error()), {}});
  std::vector<LagQuery> failed;
  std::vector<LagQuery> finished;
  std::vector<Result<GroupLag>> results;
  {
    const std::lock_guard lock(mutex_);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      LagAttempt& attempt = (*attempts)[i];
      if (fast && attempt.failure) {
        failed.push_back(std::move(batch[i]));
        continue;
      }
      if (fast) slow_queries_.was_quick(batch[i]);
      if (!fast && !attempt.failure) slow_queries_.was_read(batch[i], Clock::now());
      finished.push_back(std::move(batch[i]));
      results.push_back(std::move(attempt.lag));
    }
  }
  if (!finished.empty()) deliver_(std::move(finished), std::move(results));
  return failed;
}

}  // namespace gantry::kafka

#include "kafka/reader/lag_worker.h"

#include <thread>

#include "kafka/client/worker_pool.h"
#include "kafka/reader/reader_caches.h"

namespace gantry::kafka {
namespace {

SupervisedReader lane_reader(const ConnectionSettings& settings, Timeouts timeouts,
                             const std::shared_ptr<ReaderCaches>& caches) {
  return {[=] { return std::make_unique<LagReader>(settings, timeouts, caches); },
          SupervisedReader::stuck_after(timeouts)};
}

// Nobody waits for these fetches, so they may take as long as a command's.
Timeouts deferred_timeouts(Timeouts timeouts) {
  timeouts.request = timeouts.probes = std::max(timeouts.request, Timeouts().probes);
  return timeouts;
}

}  // namespace

LagWorker::LagWorker(const ConnectionSettings& settings, Timeouts timeouts, Deliver deliver)
    : deliver_(std::move(deliver)),
      uses_tls_(settings.tls),
      caches_(std::make_shared<ReaderCaches>()),
      fast_{lane_reader(settings, timeouts, caches_)},
      slow_{lane_reader(settings, timeouts, caches_)},
      deferred_{lane_reader(settings, deferred_timeouts(timeouts), caches_)} {}

LagWorker::~LagWorker() {
  cancel();
  std::unique_lock lock(mutex_);
  lane_ended_.wait(lock, [&] { return !fast_.is_running && !slow_.is_running && !deferred_.is_running; });
}

void LagWorker::submit(LagQuery query) {
  const std::lock_guard lock(mutex_);
  if (first_group_.empty()) first_group_ = query.group;
  has_several_groups_ |= query.group != first_group_;
  enqueue(std::move(query));
}

void LagWorker::cancel() { stop_.request_stop(); }

void LagWorker::close_idle() {
  const std::lock_guard lock(mutex_);
  if (!slow_memory_ || slow_.is_running) return;
  if (Clock::now() - slow_.started_at < kSlowLaneIdleAfter && !ClientMemory::of_process().is_crowded()) return;
  slow_memory_.reset();
  start_job(slow_, &LagReader::disconnect);
}

bool LagWorker::can_use_slow_lane() {
  if (!slow_memory_) slow_memory_ = ClientMemory::of_process().reserve(ClientMemory::Use::spare, client_bytes_);
  return slow_memory_ != nullptr;
}

void LagWorker::enqueue(LagQuery query) {
  Lane& lane = slow_queries_.contains(query) && can_use_slow_lane() ? slow_ : fast_;
  lane.queue.push_back(std::move(query));
  start(lane, [this, &lane] { read_batch(lane); });
}

void LagWorker::start(Lane& lane, std::function<void()> task) {
  if (stop_.stop_requested() || std::exchange(lane.is_running, true)) return;
  run_on_worker([this, &lane, task = std::move(task)] {
    task();
    std::unique_lock lock(mutex_);
    while (!lane.queue.empty() && !stop_.stop_requested()) {
      lock.unlock();
      read_batch(lane);
      lock.lock();
    }
    lane.is_running = false;
    if (caches_->has_deferred_fetches()) start_job(deferred_, &LagReader::run_deferred_fetches);
    lane_ended_.notify_all();
  });
}

void LagWorker::start_job(Lane& lane, void (LagReader::*job)()) {
  start(lane, [this, &lane, job] {
    // The pause keeps a job that cannot start from being repeated at once.
    if (!lane.reader.run_job(job, stop_.get_token())) std::this_thread::sleep_for(kWorkerTickInterval);
  });
}

void LagWorker::read_batch(Lane& lane) {
  std::this_thread::sleep_until(lane.started_at + kBatchInterval);
  std::vector<LagQuery> quick, slow;
  std::unique_lock lock(mutex_);
  lane.started_at = Clock::now();
  // A single group has no others to protect, and its new connections would only add to the load of a slow broker.
  const bool is_patient = &lane == &slow_ || !has_several_groups_;
  for (LagQuery& query : std::exchange(lane.queue, {}))
    (is_patient || slow_queries_.contains(query) ? slow : quick).push_back(std::move(query));
  lock.unlock();

  std::vector<LagQuery> failed = read(lane, Wait::briefly, std::move(quick));
  // The old connections may have sent a healthy group's coordinator lookup to the unresponsive broker.
  failed = read(lane, Wait::briefly, std::move(failed));
  read(lane, Wait::until_timeout, std::move(slow));

  lock.lock();
  for (LagQuery& query : failed) {
    slow_queries_.was_slow(query, Clock::now());
    enqueue(std::move(query));
  }
  if (caches_->has_deferred_fetches()) start_job(deferred_, &LagReader::run_deferred_fetches);
}

std::vector<LagQuery> LagWorker::read(Lane& lane, Wait wait, std::vector<LagQuery> batch) {
  if (batch.empty() || stop_.stop_requested()) return {};
  const bool fast = wait == Wait::briefly;
  auto attempts = lane.reader.run(
      [batch, wait, fast](LagReader& reader) {
        reader.admin().set_wait(wait);
        return fast ? reader.read_once(batch) : reader.read_with_retries(batch);
      },
      stop_.get_token());
  // It never falls, because a broker that has failed will return.
  if (const auto metadata = caches_->brokers->last())
    client_bytes_ = std::max(client_bytes_.load(), kafka::client_bytes(*metadata, uses_tls_));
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

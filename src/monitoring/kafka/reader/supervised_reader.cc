#include "kafka/reader/supervised_reader.h"

#include <spdlog/spdlog.h>

#include <condition_variable>
#include <mutex>

#include "kafka/client/worker_pool.h"

namespace gantry::kafka {
namespace {

std::atomic<int>& stuck_readers() {
  static std::atomic<int> count{0};
  return count;
}

}  // namespace

static_assert(kWorkerTickInterval <= TokenProvider::kExpiryMargin / 2);

struct SupervisedReader::Shared {
  std::unique_ptr<LagReader> reader;
  std::mutex mutex;  // guards the rest
  std::condition_variable changed;
  bool has_job = false;  // until it has returned
  bool is_maintaining = false;
  bool closed = false;
  bool left_behind = false;
};

void SupervisedReader::maintain_regularly(const std::shared_ptr<Shared>& shared) {
  run_at_next_tick([shared] {
    std::unique_lock lock(shared->mutex);
    if (shared->closed) return;
    if (!shared->has_job) {
      shared->is_maintaining = true;
      lock.unlock();
      shared->reader->maintain();
      lock.lock();
      shared->is_maintaining = false;
      shared->changed.notify_all();
    }
    maintain_regularly(shared);
  });
}

SupervisedReader::~SupervisedReader() {
  if (!shared_) return;
  std::unique_lock lock(shared_->mutex);
  shared_->closed = true;
  // The maintenance may be waiting for a token endpoint. The reader then ends with it.
  if (shared_->changed.wait_for(lock, kStopGrace, [&] { return !shared_->is_maintaining; })) shared_->reader.reset();
}

Result<void> SupervisedReader::run_job(std::function<void(LagReader&)> job, const std::stop_token& stop) {
  if (!shared_) {
    if (stuck_readers() >= kStuckReadersMax)
      return fail(Errc::resource_exhausted, "{} Kafka readers are stuck; restart Gantry", kStuckReadersMax);
    shared_ = std::make_shared<Shared>();
    shared_->reader = create_();
    maintain_regularly(shared_);
  }
  const std::shared_ptr<Shared> shared = shared_;
  const std::stop_callback cancel(stop, [&] { shared->reader->cancel(); });
  std::unique_lock lock(shared->mutex);
  shared->has_job = true;
  run_on_worker([shared, job = std::move(job)] {
    std::unique_lock job_lock(shared->mutex);
    shared->changed.wait(job_lock, [&] { return !shared->is_maintaining; });
    job_lock.unlock();
    job(*shared->reader);
    job_lock.lock();
    shared->has_job = false;
    if (shared->left_behind) --stuck_readers();
    shared->changed.notify_all();
  });

  const auto check_every = std::min<std::chrono::milliseconds>(stuck_after_, std::chrono::seconds(1));
  std::uint64_t progress = shared->reader->admin().progress();
  // Checks are counted instead of timed, so that a pause of the whole process does not look like a stuck reader.
  std::chrono::milliseconds stalled_for{0};
  while (stalled_for <
         (stop.stop_requested() ? std::min<std::chrono::milliseconds>(kStopGrace, stuck_after_) : stuck_after_)) {
    if (shared->changed.wait_for(lock, check_every, [&] { return !shared->has_job; })) return {};
    const std::uint64_t before = std::exchange(progress, shared->reader->admin().progress());
    stalled_for = progress == before ? stalled_for + check_every : std::chrono::milliseconds(0);
  }
  shared->reader->cancel();
  shared->closed = shared->left_behind = true;
  ++stuck_readers();
  shared_.reset();
  if (stop.stop_requested()) return fail(Errc::cancelled, "shutting down");
  const auto stuck =
      fail(Errc::unavailable, "the Kafka client made no progress for {} ms and was replaced", stuck_after_.count());
  spdlog::warn("{}", stuck.error().message);
  return stuck;
}

}  // namespace gantry::kafka

#include "kafka/reader/supervised_reader.h"

#include <spdlog/spdlog.h>

#include <condition_variable>
#include <mutex>

namespace gantry::kafka {
namespace {

std::atomic<int>& stuck_readers() {
  static std::atomic<int> count{0};
  return count;
}

}  // namespace

struct SupervisedReader::Shared {
  std::unique_ptr<LagReader> reader;
  std::mutex mutex;  // guards the rest
  std::condition_variable changed;
  std::function<void(LagReader&)> job;  // set until it has returned
  bool closed = false;
  bool left_behind = false;
  bool ended = false;
};

void SupervisedReader::serve(const std::shared_ptr<Shared>& shared) {
  const auto has_work = [&] { return shared->job || shared->closed; };
  std::unique_lock lock(shared->mutex);
  while (true) {
    if (shared->reader->uses_sasl()) {
      shared->changed.wait_for(lock, LagReader::kLoginCheckInterval, has_work);
    } else {
      shared->changed.wait(lock, has_work);
    }
    if (shared->closed) break;
    const bool has_job = shared->job != nullptr;
    lock.unlock();
    if (has_job) {
      shared->job(*shared->reader);
    } else {
      shared->reader->maintain_logins();
    }
    lock.lock();
    if (has_job) shared->job = nullptr;
    shared->changed.notify_all();
  }
  if (shared->left_behind) --stuck_readers();
  shared->ended = true;
  shared->changed.notify_all();
}

SupervisedReader::~SupervisedReader() {
  if (!shared_) return;
  std::unique_lock lock(shared_->mutex);
  shared_->closed = true;
  shared_->changed.notify_all();
  // The thread may be waiting for a token endpoint.
  const bool ended = shared_->changed.wait_for(lock, kStopGrace, [&] { return shared_->ended; });
  lock.unlock();
  if (ended) {
    thread_.join();
  } else {
    thread_.detach();
  }
}

Result<void> SupervisedReader::run_job(std::function<void(LagReader&)> job, const std::stop_token& stop) {
  if (!shared_) {
    if (stuck_readers() >= kStuckReadersMax)
      return fail(Errc::resource_exhausted, "{} Kafka readers are stuck; restart Gantry", kStuckReadersMax);
    shared_ = std::make_shared<Shared>();
    shared_->reader = create_();
    thread_ = std::thread(serve, shared_);
  }
  const std::shared_ptr<Shared> shared = shared_;
  const std::stop_callback cancel(stop, [&] { shared->reader->cancel(); });
  std::unique_lock lock(shared->mutex);
  shared->job = std::move(job);
  lock.unlock();
  shared->changed.notify_all();
  lock.lock();

  const auto check_every = std::min<std::chrono::milliseconds>(stuck_after_, std::chrono::seconds(1));
  std::uint64_t progress = shared->reader->admin().progress();
  // Checks are counted instead of timed, so that a pause of the whole process does not look like a stuck reader.
  std::chrono::milliseconds stalled_for{0};
  while (stalled_for <
         (stop.stop_requested() ? std::min<std::chrono::milliseconds>(kStopGrace, stuck_after_) : stuck_after_)) {
    if (shared->changed.wait_for(lock, check_every, [&] { return !shared->job; })) return {};
    const std::uint64_t before = std::exchange(progress, shared->reader->admin().progress());
    stalled_for = progress == before ? stalled_for + check_every : std::chrono::milliseconds(0);
  }
  shared->reader->cancel();
  shared->closed = shared->left_behind = true;
  ++stuck_readers();
  thread_.detach();
  shared_.reset();
  if (stop.stop_requested()) return fail(Errc::cancelled, "shutting down");
  const auto stuck =
      fail(Errc::unavailable, "the Kafka client made no progress for {} ms and was replaced", stuck_after_.count());
  spdlog::warn("{}", stuck.error().message);
  return stuck;
}

}  // namespace gantry::kafka

#include "kafka/client/worker_pool.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace gantry::kafka {
namespace {

class WorkerPool {
 public:
  static constexpr std::chrono::seconds kIdleThreadEndsAfter{5};

  // It is never destroyed, because a blocked thread cannot be joined.
  static WorkerPool& of_process() {
    static auto& pool = *new WorkerPool;
    return pool;
  }

  void run(std::function<void()> task) {
    const std::lock_guard lock(mutex_);
    queue_.push_back(std::move(task));
    wake_one();
  }

  void run_at_tick(std::function<void()> task) {
    const std::lock_guard lock(mutex_);
    at_tick_.push_back(std::move(task));
  }

 private:
  struct IdleThread {
    std::condition_variable woken;
    bool is_needed = false;
  };

  WorkerPool() {
    std::thread([this] { tick(); }).detach();
  }

  // Each thread wakes the next if tasks remain, so many short tasks need only a few threads. The one that was busy last
  // comes first, which lets the others end.
  void wake_one() {
    if (queue_.empty() || std::exchange(is_waking_, true)) return;
    if (!idle_.empty()) {
      idle_.back()->is_needed = true;
      idle_.back()->woken.notify_one();
      idle_.pop_back();
      return;
    }
    try {
      std::thread([this] { work(); }).detach();
    } catch (const std::system_error& error) {
      is_waking_ = false;  // The next tick tries again.
      if (!std::exchange(has_warned_, true))
        spdlog::warn("cannot start a thread for Kafka: {}; raise the limit on processes", error.what());
    }
  }

  void work() {
    IdleThread self;
    std::unique_lock lock(mutex_);
    do {
      is_waking_ = self.is_needed = false;
      while (!queue_.empty()) {
        std::function<void()> task = std::move(queue_.front());
        queue_.pop_front();
        wake_one();
        lock.unlock();
        std::exchange(task, nullptr)();  // What it owns is also destroyed without the lock.
        lock.lock();
      }
      idle_.push_back(&self);
    } while (self.woken.wait_for(lock, kIdleThreadEndsAfter, [&] { return self.is_needed; }));
    std::erase(idle_, &self);
  }

  [[noreturn]] void tick() {
    while (true) {
      std::this_thread::sleep_for(kWorkerTickInterval);
      const std::lock_guard lock(mutex_);
      std::ranges::move(at_tick_, std::back_inserter(queue_));
      at_tick_.clear();
      wake_one();
    }
  }

  std::mutex mutex_;
  std::deque<std::function<void()>> queue_;
  std::vector<std::function<void()>> at_tick_;
  std::vector<IdleThread*> idle_;
  bool is_waking_ = false;  // A thread is on its way to the queue.
  bool has_warned_ = false;
};

}  // namespace

void run_on_worker(std::function<void()> task) { WorkerPool::of_process().run(std::move(task)); }

void run_at_next_tick(std::function<void()> task) { WorkerPool::of_process().run_at_tick(std::move(task)); }

}  // namespace gantry::kafka

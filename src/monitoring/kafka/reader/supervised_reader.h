// Runs jobs on a LagReader and replaces the reader when it makes no progress. Several librdkafka calls have no timeout,
// and a blocked thread cannot be interrupted, so each job runs on a worker thread that can be left behind. Between jobs,
// worker threads maintain the reader's logins.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <thread>

#include "kafka/reader/lag_reader.h"

namespace gantry::kafka {

class SupervisedReader {
 public:
  using Create = std::function<std::unique_ptr<LagReader>()>;

  static constexpr int kStuckReadersMax = 64;  // in the process; then no new reader starts until one of them ends
  static constexpr std::chrono::seconds kStopGrace{3};

  // Well above the longest time that a working reader spends between two requests.
  static std::chrono::milliseconds stuck_after(const Timeouts& timeouts) {
    return 3 * (timeouts.connect + timeouts.request + timeouts.probes);
  }

  SupervisedReader(Create create, std::chrono::milliseconds stuck_after)
      : create_(std::move(create)), stuck_after_(stuck_after) {}
  SupervisedReader(const SupervisedReader&) = delete;
  SupervisedReader& operator=(const SupervisedReader&) = delete;
  ~SupervisedReader();

  // Blocks until the job returns, the reader is stuck, or kStopGrace after `stop`. The job may outlive this call and
  // this object, so it must own what it uses.
  template <class Job, class T = std::invoke_result_t<Job, LagReader&>>
  Result<T> run(Job job, const std::stop_token& stop) {
    const auto result = std::make_shared<std::optional<T>>();
    const auto ran = run_job([job = std::move(job), result](LagReader& reader) { result->emplace(job(reader)); }, stop);
    if (!ran) return std::unexpected(ran.error());
    return Result<T>(std::in_place, std::move(**result));
  }
  Result<void> run_job(std::function<void(LagReader&)> job, const std::stop_token& stop);  // for one without a result

 private:
  struct Shared;

  static void maintain_regularly(const std::shared_ptr<Shared>& shared);

  Create create_;
  std::chrono::milliseconds stuck_after_;
  std::shared_ptr<Shared> shared_;  // null until the first job, and after a reader was left behind
};

}  // namespace gantry::kafka

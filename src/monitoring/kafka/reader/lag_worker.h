// Reads the lag of one cluster in the background. Queries that arrive close together are read as one batch.
//
// A batch takes as long as its slowest broker, so there are two lanes, each with its own connections. The fast lane
// waits only as long as a healthy broker needs. Queries that fail there move to the slow lane, which has the full
// timeouts, and return when they succeed again. Without the memory for a second client, the fast lane reads those too.
// A single group always gets the full timeouts. A third reader makes the fetches that no reading waits for.
//
// The worker has no thread of its own; see worker_pool.h.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <vector>

#include "kafka/reader/slow_queries.h"
#include "kafka/reader/supervised_reader.h"

namespace gantry::kafka {

class LagWorker {
 public:
  // The least time between the starts of two batches. Most of a small reading's cost is round trips, which a batch
  // shares.
  static constexpr std::chrono::milliseconds kBatchInterval{50};
  static constexpr std::chrono::minutes kSlowLaneIdleAfter{1};

  // Called on a worker thread, with one result for each query.
  using Deliver = std::function<void(std::vector<LagQuery>, std::vector<Result<GroupLag>>)>;

  LagWorker(const ConnectionSettings& settings, Timeouts timeouts, Deliver deliver);
  ~LagWorker();  // waits for the requests in flight

  // The caller bounds the queues, by submitting a query again only after it was delivered.
  void submit(LagQuery query);
  void close_idle();  // the slow lane's client
  void cancel();      // drops the queued queries

  // The estimated memory of one client. It is 0 until the cluster has responded.
  std::size_t client_bytes() const { return client_bytes_; }

 private:
  struct Lane {
    SupervisedReader reader;
    std::vector<LagQuery> queue{};
    bool is_running = false;
    Clock::time_point started_at{};  // of its last batch
  };

  // These three require the lock.
  void enqueue(LagQuery query);
  bool can_use_slow_lane();
  void start(Lane& lane, std::function<void()> task);

  void read_batch(Lane& lane);
  // Delivers what it can, and returns the queries whose brief attempt failed.
  std::vector<LagQuery> read(Lane& lane, Wait wait, std::vector<LagQuery> batch);
  void start_job(Lane& lane, void (LagReader::*job)());  // requires the lock

  Deliver deliver_;
  bool uses_tls_;
  std::shared_ptr<ReaderCaches> caches_;
  std::stop_source stop_;
  std::atomic<std::size_t> client_bytes_{0};
  std::mutex mutex_;  // guards the rest, except for the reader of a running lane
  std::condition_variable lane_ended_;
  SlowQueries slow_queries_;
  std::string first_group_;
  bool has_several_groups_ = false;
  std::unique_ptr<ClientMemory::Reservation> slow_memory_;
  Lane fast_;
  Lane slow_;
  Lane deferred_;  // It has no queries.
};

}  // namespace gantry::kafka

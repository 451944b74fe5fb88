// Reads the lag of one cluster in the background. Queries that arrive close together are read as one batch.
//
// A batch takes as long as its slowest broker, so there are two lanes, each with its own connections. The fast lane
// waits only as long as a healthy broker needs. Queries that fail there move to the slow lane, which has the full
// timeouts, and return when they succeed again.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "kafka/reader/slow_queries.h"
#include "kafka/reader/supervised_reader.h"

namespace gantry::kafka {

class LagWorker {
 public:
  // The least time between the starts of two batches. Most of a small reading's cost is round trips, which a batch
  // shares.
  static constexpr std::chrono::milliseconds kBatchInterval{50};

  // Called on either lane's thread, with one result for each query.
  using Deliver = std::function<void(std::vector<LagQuery>, std::vector<Result<GroupLag>>)>;

  LagWorker(const ConnectionSettings& settings, Timeouts timeouts, Deliver deliver);
  ~LagWorker() { cancel(); }  // waits for the requests in flight

  // The caller bounds the queues, by submitting a query again only after it was delivered.
  void submit(LagQuery query);
  void cancel();  // drops the queued queries

 private:
  struct Lane {
    SupervisedReader reader;
    std::condition_variable_any submitted{};
    std::vector<LagQuery> queue{};
  };

  void run(Lane& lane, const std::stop_token& stop);
  // Delivers what it can, and returns the queries that failed in the fast lane.
  std::vector<LagQuery> read(Lane& lane, std::vector<LagQuery> batch, const std::stop_token& stop);

  Deliver deliver_;
  std::shared_ptr<KnownBrokers> known_ = std::make_shared<KnownBrokers>();
  std::mutex mutex_;  // guards the lanes' queues and slow_queries_
  SlowQueries slow_queries_;
  Lane fast_;
  Lane slow_;
  // Last, so that they are joined before the rest is destroyed.
  std::jthread fast_thread_;
  std::jthread slow_thread_;
};

}  // namespace gantry::kafka

// The readings of one Kafka cluster, shared by all triggers with the same connection settings. At most one reading per
// query is in flight. Lives on the thread of its io_context; the blocking work happens on a kafka::LagWorker.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <memory>

#include "kafka/reader/lag_worker.h"
#include "source_kafka/commit_progress.h"
#include "source_kafka/pause_meter.h"
#include "triggers/source.h"

namespace gantry::source_kafka {

using SharedReading = Result<std::shared_ptr<const TrackedLag>>;

class ClusterReadings : public std::enable_shared_from_this<ClusterReadings> {
 public:
  static constexpr std::size_t kQueriesMax = 20'000;  // then resource_exhausted
  static constexpr std::chrono::minutes kIdleAfter{10};
  static constexpr std::chrono::minutes kRepeatTimeoutFor{2};

  explicit ClusterReadings(boost::asio::io_context& io) : io_(io) {}
  // `while_connecting` may be null, and is held until the first reading has finished.
  void start(const kafka::ConnectionSettings& connection, const triggers::SourceSettings& settings,
             std::unique_ptr<kafka::ClientMemory::Reservation> while_connecting);

  // After a timeout, callers get that error at once while the next reading proceeds in the background. Otherwise an
  // unresponsive cluster would hold up KEDA's polls. The caller keeps this object alive.
  boost::asio::awaitable<SharedReading> read(kafka::LagQuery query, std::chrono::milliseconds max_age);

  // The last reading, without waiting; null if there is none, or it failed. Starts another after `max_age`.
  std::shared_ptr<const TrackedLag> poll(const kafka::LagQuery& query, std::chrono::milliseconds max_age);

  // The size of the query's scale target, which its next readings carry. Does nothing before its first reading.
  void set_workload(const kafka::LagQuery& query, const scaling::WorkloadSize& size);

  void forget_idle();
  bool empty() const { return entries_.empty(); }
  bool is_reading() const;
  bool has_finished_a_reading() const { return has_finished_a_reading_; }
  std::size_t client_bytes() const { return worker_ ? worker_->client_bytes() : 0; }  // 0 until it has connected

  void cancel();  // begins to stop, without waiting
  void stop();    // waits for the request in flight

 private:
  struct Entry {
    std::shared_ptr<const TrackedLag> last_success;
    std::optional<Error> error;  // of the last reading
    std::optional<kafka::Clock::time_point> finished_at;
    std::shared_ptr<boost::asio::steady_timer> in_flight;  // cancelled when the reading arrives
    std::optional<scaling::WorkloadSize> workload;
    PauseMeter pauses;

    SharedReading result() const;
    bool is_fresh(std::chrono::milliseconds max_age) const {
      return finished_at && kafka::Clock::now() - *finished_at < max_age;
    }
  };

  // Starts a reading unless one is in flight, or the last is younger than `max_age`.
  Result<std::shared_ptr<Entry>> refresh(const kafka::LagQuery& query, std::chrono::milliseconds max_age);
  void finish(const kafka::LagQuery& query, Result<kafka::GroupLag> result);

  boost::asio::io_context& io_;
  std::chrono::milliseconds reading_timeout_{};
  std::map<kafka::LagQuery, std::shared_ptr<Entry>> entries_;
  bool has_finished_a_reading_ = false;
  std::unique_ptr<kafka::ClientMemory::Reservation> while_connecting_;
  std::unique_ptr<kafka::LagWorker> worker_;
};

}  // namespace gantry::source_kafka

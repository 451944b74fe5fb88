// Reads a whole Kafka cluster at an interval, on a thread of its own. A scrape gets the last result and starts no read.
#pragma once

#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "exporter/kafka_series.h"
#include "exporter/series_selection.h"
#include "kafka/reader/supervised_reader.h"

namespace gantry::exporter {

struct KafkaExporterConfig {
  // Called on the exporter's thread before each cycle, so that rotated credentials take effect.
  std::function<Result<kafka::ConnectionSettings>()> connection;
  std::chrono::milliseconds interval{15'000};
  std::chrono::milliseconds status_window{120'000};
  bool partition_details = false;
  kafka::ResetPolicy policy = kafka::ResetPolicy::earliest;
  SeriesSelection selection;

  bool has_valid_interval() const {
    return interval >= std::chrono::milliseconds(100) && interval <= std::chrono::hours(24);
  }
};

class KafkaExporter {
 public:
  explicit KafkaExporter(KafkaExporterConfig config) : config_(std::move(config)) {}

  void start();
  void stop() { thread_.request_stop(); }  // the destructor waits for the request in flight

  // From any thread. After a failed cycle, or three intervals (at least a minute) without one: only `gantry_kafka_up 0`.
  std::string text() const;

 private:
  void run(const std::stop_token& stop);
  Result<KafkaSnapshot> read_cycle(const std::stop_token& stop);
  void add_statuses(KafkaSnapshot& snapshot);
  void publish(const Result<KafkaSnapshot>& snapshot, kafka::Clock::time_point started);

  KafkaExporterConfig config_;
  kafka::ConnectionSettings settings_;  // of the reader
  std::unique_ptr<kafka::SupervisedReader> reader_;
  std::set<std::string> last_groups_;                     // of the last complete list
  std::map<std::string, kafka::StatusTracker> trackers_;  // of the groups in the last successful cycle
  std::string logged_problem_;

  mutable std::mutex mutex_;  // guards the next two
  std::string text_;
  kafka::Clock::time_point stale_at_{};

  std::jthread thread_;  // last, so that it is joined before the rest is destroyed
};

}  // namespace gantry::exporter

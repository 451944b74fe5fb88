// Derives how busy a Kafka application is from the metrics of its threads. Pure: time is an argument.
//
// A thread is a stream thread, a Spring listener's consumer, a plain Java consumer, or an instance with OpenTelemetry's
// handler timer. `poll-idle-ratio-avg` is not read, because it is about a half for an idle consumer.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace gantry::scrape {

// What one scrape says about one thread.
struct ThreadMetrics {
  std::chrono::steady_clock::time_point at;
  std::optional<double> process_ratio{};     // 0 to 1; before Streams 4.3, it describes only the last iteration
  std::optional<double> blocked_s{};         // in total; with KIP-1071, it grows even while the thread works
  std::optional<bool> has_windowed_ratio{};  // Streams 4.3 or newer; empty: the version is not exported
  std::optional<double> listening_s{};       // in total, inside a Spring listener or a timed handler
  bool is_of_group = true;                   // otherwise its name does not show which consumer group it serves
  bool may_overcount = false;                // OpenTelemetry's timer can count a batch once for each of its records.
};

using StreamThreads = std::map<std::string, ThreadMetrics>;  // by a name that is unique in the application

// The threads of one instance, by thread id. If some are named after `application_id`, the others are left out.
// Errors: not_found (no such metric is exported), corrupt, resource_exhausted.
Result<StreamThreads> read_stream_threads(std::string_view exposition, std::string_view application_id,
                                          std::chrono::steady_clock::time_point at);

struct BusyShare {
  double share = 0;         // the mean over the threads, from 0 to 1
  std::size_t threads = 0;  // that it covers
};

class BusyShareMeter {
 public:
  static constexpr std::chrono::seconds kWindow{60};
  static constexpr std::chrono::seconds kSpanMin{40};  // with the same threads, so that the load has not moved

  // One scrape of all instances.
  void add(StreamThreads threads, std::chrono::steady_clock::time_point at);

  // Empty until the same threads have been scraped for kSpanMin, and when the last scrape is older than kWindow.
  std::optional<BusyShare> value(std::chrono::steady_clock::time_point now) const;
  // The share for a group of `members`, or why the scrapes give none. A sample need not cover all members.
  Result<std::optional<double>> share_of(std::int64_t members, bool is_sample,
                                         std::chrono::steady_clock::time_point now) const;
  // Whether the share is only an upper bound.
  bool may_overcount() const;

 private:
  struct Round {
    std::chrono::steady_clock::time_point at;
    StreamThreads threads;
  };

  bool has_full_span(std::chrono::steady_clock::time_point now) const;
  std::optional<double> by_process_ratio() const;
  std::optional<double> mean_growth_of(std::optional<double> ThreadMetrics::* seconds) const;
  std::optional<double> by_blocked_time() const;

  std::deque<Round> rounds_;
};

}  // namespace gantry::scrape

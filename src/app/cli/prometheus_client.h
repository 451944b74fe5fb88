// Reads histories from a Prometheus for a command, which can afford to wait for a server in trouble.
#pragma once

#include <memory>
#include <mutex>

#include "cli/prometheus_login.h"
#include "net/tls.h"
#include "source_prometheus/range_query.h"

namespace gantry::cli {

// Its calls block, and may come from several threads. After a temporary failure, all of them pause and retry. If the
// server stays away for PrometheusOptions::retry_for, all later calls fail at once. So does a server that has never
// responded. A range that the server refuses is read in shorter parts.
class PrometheusClient {
 public:
  struct Limits {
    std::int64_t points_per_request = source_prometheus::kPointsPerQueryMax;
    std::size_t bytes = std::size_t{32} << 20;  // of all responses; then resource_exhausted
    bool accepts_partial = true;                // Otherwise a response that stays partial is an error.
    std::string_view size_advice{};             // ends the error for too many bytes
  };

  static Result<std::unique_ptr<PrometheusClient>> open(const PrometheusOptions& options);

  const std::string& address() const { return address_; }  // "host:port"

  // Passes on the series of each response as it arrives. If any part fails, so does the whole: a hole in the history
  // would go unnoticed. Errors: resource_exhausted if a smaller query may succeed.
  Result<void> read_range(const std::string& query, const source_prometheus::TimeRange& range, const Limits& limits,
                          const source_prometheus::SeriesSink& sink);

  bool has_used_partial() const;
  std::vector<std::string> warnings() const;  // sentences on the responses so far

 private:
  using Clock = std::chrono::steady_clock;

  struct Attempt {
    Result<source_prometheus::RangeResponse> response;
    std::size_t bytes = 0;
    std::chrono::seconds retry_after{0};
    bool has_timed_out = false;

    bool is_temporary() const;
  };

  PrometheusClient(PrometheusRequests requests, std::chrono::microseconds retry_for)
      : requests_(std::move(requests)), retry_for_(retry_for) {}

  Attempt send(const source_prometheus::Options& request, const source_prometheus::TimeRange& range);
  Attempt send_with_retries(const source_prometheus::Options& request, const source_prometheus::TimeRange& range,
                            bool is_shortened);
  bool pause_after(const Attempt& failed, int failures, Clock::time_point deadline);
  Attempt send_until_complete(const source_prometheus::Options& request, const source_prometheus::TimeRange& range,
                              bool is_shortened);
  Error with_advice(const Attempt& failed) const;

  PrometheusRequests requests_;
  std::chrono::microseconds retry_for_;
  std::string address_;
  std::chrono::milliseconds timeout_{0};  // of each request
  std::shared_ptr<net::TlsContext> tls_;
  mutable std::mutex mutex_;  // for the members below
  bool has_responded_ = false;
  bool stays_partial_ = false;  // The last retries of a partial response were in vain.
  bool has_used_partial_ = false;
  Clock::time_point resume_at_{};
  std::optional<Error> given_up_;
  std::int64_t span_max_ms_ = std::numeric_limits<std::int64_t>::max();  // of a request, after a longer one failed
  std::set<std::string> warnings_;
};

}  // namespace gantry::cli

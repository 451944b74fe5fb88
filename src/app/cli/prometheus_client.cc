#include "cli/prometheus_client.h"

#include <thread>

#include "base/duration.h"
#include "base/escape.h"
#include "base/parse_number.h"
#include "cli/installed_scaler.h"
#include "cli/output.h"
#include "http/client.h"
#include "init/blocking.h"
#include "source_prometheus/tls_context.h"

namespace gantry::cli {
namespace {

using source_prometheus::TimeRange;

constexpr std::chrono::seconds kRangeTimeout{30};  // of each request, unless the options have one
constexpr std::size_t kResponseBytesMax = std::size_t{64} << 20;
constexpr std::chrono::milliseconds kFirstRetryPause{250};  // It doubles up to 8 s.
constexpr int kPauseDoublingsMax = 5;
constexpr int kFailuresBeforeProbe = 3;
constexpr int kPartialRetries = 2;
constexpr std::int64_t kPartMsMin = 3'600'000;               // A shorter part is not halved.
constexpr std::int64_t kLearnedSpanMsMin = 12 * kPartMsMin;  // so that a flaky server cannot multiply the requests
constexpr std::size_t kServerWarningsMax = 5;

std::string wait_text(std::chrono::duration<double> wait) { return duration_text(wait.count()); }

// While one of its stores is down, Thanos by default returns what the others have, which looks like a short history.
// Other servers ignore the parameter.
std::string complete_range_url(const source_prometheus::Options& request, const TimeRange& range) {
  const bool is_chosen = request.url.contains("?partial_response=") || request.url.contains("&partial_response=");
  return source_prometheus::range_url(request, range) + (is_chosen ? "" : "&partial_response=false");
}

}  // namespace

Result<std::unique_ptr<PrometheusClient>> PrometheusClient::open(const PrometheusOptions& options) {
  auto requests = PrometheusRequests::of(options);
  if (!requests) return std::unexpected(requests.error());
  const auto request = requests->for_query("up");
  if (!request) return std::unexpected(request.error());
  std::unique_ptr<PrometheusClient> client(new PrometheusClient(std::move(*requests), options.retry_for));
  client->address_ = request->address;
  client->timeout_ = request->timeout.value_or(kRangeTimeout);
  if (request->tls) {
    auto tls = source_prometheus::make_tls_context(*request->tls);
    if (!tls) return std::unexpected(in_context("--prometheus", tls.error()));
    client->tls_ = std::move(*tls);
  }
  return client;
}

bool PrometheusClient::Attempt::is_temporary() const {
  return !response && (response.error().code == Errc::unavailable || response.error().code == Errc::timeout);
}

PrometheusClient::Attempt PrometheusClient::send(const source_prometheus::Options& request, const TimeRange& range) {
  std::unique_lock lock(mutex_);
  while (!given_up_ && Clock::now() < resume_at_) {
    const Clock::time_point until = resume_at_;
    lock.unlock();
    std::this_thread::sleep_until(until);
    lock.lock();
  }
  if (given_up_) return {std::unexpected(*given_up_)};
  lock.unlock();
  http::GetOptions options{timeout_, kResponseBytesMax, {request.headers.begin(), request.headers.end()}, tls_};
  boost::asio::io_context io(1);
  auto received = init::run_blocking(io, http::get(complete_range_url(request, range), std::move(options)));
  lock.lock();
  if (!received) {
    Error& error = received.error();
    const bool has_timed_out = error.code == Errc::timeout;
    if (has_timed_out) error.message = "no response within " + wait_text(timeout_);
    // A server that has spoken HTTP before has dropped the connection, as in a restart.
    if (error.code == Errc::corrupt && has_responded_) error.code = Errc::unavailable;
    return {.response = std::unexpected(std::move(error)), .has_timed_out = has_timed_out};
  }
  has_responded_ = true;
  lock.unlock();
  auto response = source_prometheus::parse_range_response(received->status, received->body);
  // These are the words with which Thanos passes on the failure of a store.
  if (!response && received->body.contains("rpc error"))
    response.error().message +=
        " (to ignore a store of Thanos, pass --prometheus-option queryParameters=partial_response=true)";
  return {std::move(response), received->body.size(),
          std::chrono::seconds(parse_number<std::uint32_t>(received->headers["retry-after"]).value_or(0))};
}

// Makes all requests wait. Returns false if no more should be sent.
bool PrometheusClient::pause_after(const Attempt& failed, int failures, Clock::time_point deadline) {
  const std::scoped_lock lock(mutex_);
  if (!has_responded_ || given_up_) return false;
  const Error& error = failed.response.error();
  const Clock::time_point now = Clock::now();
  if (now + failed.retry_after >= deadline) {
    given_up_ =
        fail(Errc::unavailable, "{}, for longer than --prometheus-retry-for ({})", error.message, wait_text(retry_for_))
            .error();
    return false;
  }
  if (resume_at_ == Clock::time_point()) {
    print_error(escape_line(fmt::format("warning: Prometheus at {}: {}; retrying for up to {}", address_, error.message,
                                        wait_text(retry_for_))));
  }
  const Clock::time_point backoff = now + kFirstRetryPause * (1 << std::min(failures - 1, kPauseDoublingsMax));
  resume_at_ = std::max({resume_at_, std::min(backoff, deadline), now + failed.retry_after});
  return true;
}

// If a request keeps failing, a trivial query tells an outage from a request that is too much for the server.
PrometheusClient::Attempt PrometheusClient::send_with_retries(const source_prometheus::Options& request,
                                                              const TimeRange& range, bool is_shortened) {
  Attempt attempt = send(request, range);
  const Clock::time_point deadline = Clock::now() + retry_for_;
  const auto probe = requests_.for_query("vector(1)");
  bool is_probing = false;
  for (int failures = 1; attempt.is_temporary(); ++failures) {
    if (!pause_after(attempt, failures, deadline)) {
      const std::scoped_lock lock(mutex_);
      return given_up_ ? Attempt{std::unexpected(*given_up_)} : std::move(attempt);
    }
    is_probing |= is_shortened || failures >= kFailuresBeforeProbe || attempt.response.error().code == Errc::timeout;
    if (!is_probing || !probe) {
      attempt = send(request, range);
      continue;
    }
    const std::chrono::seconds retry_after = attempt.retry_after;
    attempt = send(*probe, {range.end_ms, range.end_ms, range.step_ms});
    if (attempt.is_temporary()) continue;
    std::this_thread::sleep_for(retry_after);  // The probe may have used up a rate limit.
    attempt = send(request, range);
    const std::scoped_lock lock(mutex_);
    if (attempt.is_temporary() && !given_up_) attempt.response.error().code = Errc::resource_exhausted;
  }
  return attempt;
}

PrometheusClient::Attempt PrometheusClient::send_until_complete(const source_prometheus::Options& request,
                                                                const TimeRange& range, bool is_shortened) {
  for (int retries = 0;; ++retries) {
    Attempt attempt = send_with_retries(request, range, is_shortened);
    if (!attempt.response) return attempt;
    std::unique_lock lock(mutex_);
    const bool is_partial = attempt.response->is_partial;
    if (!is_partial || stays_partial_ || retries == kPartialRetries) {
      stays_partial_ = is_partial;
      return attempt;
    }
    lock.unlock();
    std::this_thread::sleep_for(kFirstRetryPause * (retries + 1));
  }
}

Error PrometheusClient::with_advice(const Attempt& failed) const {
  Error error = failed.response.error();
  const bool is_unreachable = error.code == Errc::timeout || error.code == Errc::unavailable;
  const std::scoped_lock lock(mutex_);
  std::string closed = is_unreachable && !has_responded_ ? InstalledScaler::closed_ports({address_}, true) : "";
  if (!closed.empty()) {
    error.message = std::move(closed);
  } else if (failed.has_timed_out && !given_up_) {
    error.message += "; raise --step, or pass --prometheus-option timeout=60s";
  }
  return in_context("Prometheus at " + address_, std::move(error));
}

Result<void> PrometheusClient::read_range(const std::string& query, const TimeRange& range, const Limits& limits,
                                          const source_prometheus::SeriesSink& sink) {
  const auto request = requests_.for_query(query);
  if (!request) return std::unexpected(request.error());
  std::unique_lock lock(mutex_);
  std::int64_t points = std::clamp<std::int64_t>(span_max_ms_ / range.step_ms, 1, limits.points_per_request);
  lock.unlock();
  std::size_t bytes = 0;
  bool is_shortened = false;
  for (TimeRange part = range; part.start_ms <= range.end_ms;) {
    part.end_ms = std::min(range.end_ms, part.start_ms + (points - 1) * range.step_ms);
    const Attempt attempt = send_until_complete(*request, part, is_shortened);
    if (!attempt.response) {
      const std::int64_t span_ms = part.end_ms - part.start_ms;
      if (attempt.response.error().code != Errc::resource_exhausted || span_ms <= kPartMsMin)
        return std::unexpected(with_advice(attempt));
      points = (span_ms / range.step_ms + 2) / 2;
      is_shortened = true;
      continue;
    }
    if (attempt.response->is_partial && !limits.accepts_partial)
      return fail(Errc::unavailable, "Prometheus at {}: its response was partial", address_);
    if (bytes += attempt.bytes; bytes > limits.bytes)
      return fail(Errc::resource_exhausted, "Prometheus at {}: the result is too large{}", address_,
                  limits.size_advice);
    if (const auto passed = attempt.response->pass_series_to(sink); !passed)
      return std::unexpected(in_context("Prometheus at " + address_, passed.error()));
    part.start_ms = part.end_ms + range.step_ms;
    lock.lock();
    has_used_partial_ |= attempt.response->is_partial;
    if (is_shortened) span_max_ms_ = std::min(span_max_ms_, std::max(kLearnedSpanMsMin, points * range.step_ms));
    for (const std::string& warning : attempt.response->warnings) {
      if (warnings_.size() < kServerWarningsMax) warnings_.insert(warning);
    }
    lock.unlock();
    is_shortened = false;
  }
  return {};
}

bool PrometheusClient::has_used_partial() const {
  const std::scoped_lock lock(mutex_);
  return has_used_partial_;
}

std::vector<std::string> PrometheusClient::warnings() const {
  const std::scoped_lock lock(mutex_);
  std::vector<std::string> sentences;
  if (has_used_partial_) sentences.emplace_back("the server warns: the response is partial, so series may be missing");
  for (const std::string& warning : warnings_) sentences.push_back("the server warns: " + warning);
  return sentences;
}

}  // namespace gantry::cli

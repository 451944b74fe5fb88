#include "scrape/busy_share.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <ranges>

#include "base/parse_number.h"
#include "base/words.h"
#include "prometheus/text_reader.h"

namespace gantry::scrape {
namespace {

// As the JMX exporter and Micrometer name them.
constexpr std::array<std::string_view, 2> kProcessRatioSeries = {"kafka_streams_stream_thread_metrics_process_ratio",
                                                                 "kafka_stream_thread_process_ratio"};
constexpr std::array<std::string_view, 2> kBlockedTimeSeries = {
    "kafka_streams_stream_thread_metrics_blocked_time_ns_total", "kafka_stream_thread_blocked_time_ns_total"};
// Some of OpenTelemetry's exporters add the unit.
constexpr std::array<std::string_view, 2> kHandlerTimeSeries = {"messaging_process_duration_sum",
                                                                "messaging_process_duration_seconds_sum"};
constexpr std::string_view kStreamsVersionSeries = "kafka_streams_stream_metrics_version";
constexpr std::string_view kListenerTimeSeries = "spring_kafka_listener_seconds_sum";
// As Micrometer and the JMX exporter name it.
constexpr std::array<std::string_view, 2> kIoWaitSeries = {"kafka_consumer_io_wait_time_ns_total",
                                                           "kafka_consumer_consumer_metrics_io_wait_time_ns_total"};
constexpr std::size_t kStreamThreadsMax = 256;  // of one instance; then resource_exhausted
constexpr std::size_t kThreadIdBytesMax = 512;
// A KIP-1071 thread reports 99 % blocked time at every load, so a smaller share says nothing.
constexpr double kTrustedUnblockedShare = 0.05;

// Empty if the series or the label is missing.
std::string first_label_of(std::string_view exposition, std::string_view series, const std::string& label) {
  const auto samples = prometheus::read_samples(exposition, series);
  if (!samples || samples->empty() || !samples->front().labels.contains(label)) return {};
  return samples->front().labels.at(label);
}

std::optional<bool> is_streams_4_3_or_newer(std::string_view exposition) {
  std::string label = first_label_of(exposition, kStreamsVersionSeries, "version");
  if (label.empty()) label = first_label_of(exposition, kProcessRatioSeries.back(), "kafka_version");
  const std::string_view version = label;
  const std::size_t dot = version.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::string_view rest = version.substr(dot + 1);
  const auto major_version = parse_number<int>(version.substr(0, dot));
  const auto minor_version = parse_number<int>(rest.substr(0, rest.find('.')));
  if (!major_version || !minor_version) return std::nullopt;
  return std::pair(*major_version, *minor_version) >= std::pair(4, 3);
}

// Calls `add` with the thread and the value of each sample that has one of `labels`. The value is empty if it is invalid.
template <class Function>
Result<void> read_series(std::string_view exposition, std::string_view series,
                         std::initializer_list<std::string> labels, Function add) {
  const auto samples = prometheus::read_samples(exposition, series);
  if (!samples) return std::unexpected(samples.error());
  for (const prometheus::ScrapedSample& sample : *samples) {
    const auto* label = std::ranges::find_if(labels, [&](const auto& name) { return sample.labels.contains(name); });
    if (label == labels.end() || sample.labels.at(*label).size() > kThreadIdBytesMax) continue;
    const bool is_valid = std::isfinite(sample.value) && sample.value >= 0;
    add(sample.labels.at(*label), is_valid ? std::optional(sample.value) : std::nullopt);
  }
  return {};
}

// Returns whether any thread has the prefix.
bool keep_if_any_starts_with(StreamThreads& threads, const std::string& prefix) {
  const auto is_foreign = [&](const auto& thread) { return !thread.first.starts_with(prefix); };
  if (std::ranges::all_of(threads, is_foreign)) return false;
  std::erase_if(threads, is_foreign);
  return true;
}

Result<StreamThreads> read_streams_metrics(std::string_view exposition, std::string_view application_id,
                                           std::chrono::steady_clock::time_point at) {
  const ThreadMetrics common{.at = at, .has_windowed_ratio = is_streams_4_3_or_newer(exposition)};
  StreamThreads threads;
  for (const std::string_view series :
       {kProcessRatioSeries[0], kProcessRatioSeries[1], kBlockedTimeSeries[0], kBlockedTimeSeries[1]}) {
    const bool is_ratio = series.ends_with("ratio");
    const auto read = read_series(exposition, series, {"thread_id"}, [&](const auto& id, std::optional<double> value) {
      ThreadMetrics& thread = threads.try_emplace(id, common).first->second;
      if (value && !is_ratio) thread.blocked_s = *value / 1e9;
      if (value && is_ratio && *value <= 1) thread.process_ratio = value;
    });
    if (!read) return std::unexpected(read.error());
  }
  keep_if_any_starts_with(threads, fmt::format("{}-", application_id));
  return threads;
}

// Spring's timer is exact, but does not name the group. The I/O wait also counts a wait for the processor as work.
Result<StreamThreads> read_consumer_metrics(std::string_view exposition, std::string_view group,
                                            std::chrono::steady_clock::time_point at) {
  const ThreadMetrics common{.at = at, .is_of_group = false};
  StreamThreads listeners, consumers;
  // A listener has a series for each result and exception.
  auto read = read_series(exposition, kListenerTimeSeries, {"name", "spring_kafka_listener_id"},
                          [&](const auto& id, std::optional<double> value) {
                            auto& seconds = listeners.try_emplace(id, common).first->second.listening_s;
                            seconds = seconds.value_or(0) + value.value_or(0);
                          });
  for (const std::string_view series : kIoWaitSeries) {
    if (!read) break;
    read = read_series(exposition, series, {"client_id"}, [&](const auto& id, std::optional<double> value) {
      if (value) consumers.try_emplace(id, common).first->second.blocked_s = *value / 1e9;
    });
  }
  if (!read) return std::unexpected(read.error());
  const bool knows_group = keep_if_any_starts_with(consumers, fmt::format("consumer-{}-", group));
  return listeners.empty() || (knows_group && consumers.size() != listeners.size()) ? consumers : listeners;
}

// The timer has a series for each topic and partition, and none for a thread, so the instance counts as one consumer.
Result<StreamThreads> read_handler_timer(std::string_view exposition, std::string_view group,
                                         std::chrono::steady_clock::time_point at) {
  const ThreadMetrics unused{.at = at, .listening_s = 0, .is_of_group = false, .may_overcount = true};
  StreamThreads threads;
  for (const std::string_view series : kHandlerTimeSeries) {
    const auto samples = prometheus::read_samples(exposition, series);
    if (!samples) return std::unexpected(samples.error());
    for (const prometheus::ScrapedSample& sample : *samples) {
      const auto differs = [&](const std::string& label, std::string_view own) {
        return sample.labels.contains(label) && sample.labels.at(label) != own;
      };
      if (differs("messaging_system", "kafka") || differs("messaging_consumer_group_name", group)) continue;
      if (std::isfinite(sample.value) && sample.value >= 0)
        *threads.try_emplace("handler", unused).first->second.listening_s += sample.value;
    }
    if (!threads.empty()) break;
  }
  return threads;
}

}  // namespace

Result<StreamThreads> read_stream_threads(std::string_view exposition, std::string_view application_id,
                                          std::chrono::steady_clock::time_point at) {
  auto threads = read_streams_metrics(exposition, application_id, at);
  if (threads && threads->empty()) threads = read_consumer_metrics(exposition, application_id, at);
  if (threads && threads->empty()) threads = read_handler_timer(exposition, application_id, at);
  if (threads && threads->empty()) {
    return fail(Errc::not_found, "the endpoint exports none of {}, {}, {} and {}", fmt::join(kProcessRatioSeries, ", "),
                kListenerTimeSeries, kIoWaitSeries.front(), kHandlerTimeSeries.front());
  }
  if (threads && threads->size() > kStreamThreadsMax)
    return fail(Errc::resource_exhausted, "the endpoint exports more than {} stream threads", kStreamThreadsMax);
  return threads;
}

void BusyShareMeter::add(StreamThreads threads, std::chrono::steady_clock::time_point at) {
  const bool continues = !rounds_.empty() && at - rounds_.back().at <= 2 * kWindow &&
                         std::ranges::equal(std::views::keys(rounds_.back().threads), std::views::keys(threads));
  if (!continues) rounds_.clear();
  if (threads.empty()) return;
  rounds_.push_back({at, std::move(threads)});
  while (rounds_.size() > 2 && at - rounds_[1].at >= kWindow) rounds_.pop_front();
}

// A windowed ratio already covers the last 30 to 60 s.
std::optional<double> BusyShareMeter::by_process_ratio() const {
  double sum = 0, count = 0;
  for (const Round& round : rounds_) {
    for (const auto& [name, thread] : round.threads) {
      if (thread.has_windowed_ratio == true && &round != &rounds_.back()) continue;
      if (!thread.process_ratio || thread.has_windowed_ratio == false) return std::nullopt;
      sum += *thread.process_ratio;
      ++count;
    }
  }
  return sum / count;
}

// The share of the window that a counter of seconds covers, as a mean over the threads.
std::optional<double> BusyShareMeter::mean_growth_of(std::optional<double> ThreadMetrics::* seconds) const {
  double sum = 0;
  for (const auto& [name, last] : rounds_.back().threads) {
    const ThreadMetrics& first = rounds_.front().threads.at(name);
    if (!(first.*seconds) || last.*seconds < first.*seconds || last.at <= first.at) return std::nullopt;
    const std::chrono::duration<double> elapsed = last.at - first.at;
    sum += std::min(1.0, (*(last.*seconds) - *(first.*seconds)) / elapsed.count());
  }
  return sum / static_cast<double>(rounds_.back().threads.size());
}

std::optional<double> BusyShareMeter::by_blocked_time() const {
  const auto blocked = mean_growth_of(&ThreadMetrics::blocked_s);
  return blocked && 1 - *blocked >= kTrustedUnblockedShare ? std::optional(1 - *blocked) : std::nullopt;
}

bool BusyShareMeter::may_overcount() const {
  return !rounds_.empty() &&
         std::ranges::any_of(std::views::values(rounds_.back().threads), &ThreadMetrics::may_overcount);
}

bool BusyShareMeter::has_full_span(std::chrono::steady_clock::time_point now) const {
  return !rounds_.empty() && now - rounds_.back().at <= kWindow && rounds_.back().at - rounds_.front().at >= kSpanMin;
}

std::optional<BusyShare> BusyShareMeter::value(std::chrono::steady_clock::time_point now) const {
  if (!has_full_span(now)) return std::nullopt;
  const StreamThreads& threads = rounds_.back().threads;
  const bool is_windowed =
      std::ranges::all_of(threads, [](const auto& thread) { return thread.second.has_windowed_ratio == true; });
  const auto ratio = by_process_ratio(), unblocked = by_blocked_time();
  auto share = ratio && (is_windowed || !unblocked) ? ratio : unblocked;
  if (!share) share = mean_growth_of(&ThreadMetrics::listening_s);
  if (!share) return std::nullopt;
  return BusyShare{*share, threads.size()};
}

Result<std::optional<double>> BusyShareMeter::share_of(std::int64_t members, bool is_sample,
                                                       std::chrono::steady_clock::time_point now) const {
  if (rounds_.empty()) return std::nullopt;
  const StreamThreads& threads = rounds_.back().threads;
  const std::string counts = fmt::format("the metrics show {}, but the group has {}",
                                         plural(std::ssize(threads), "consumer"), plural(members, "member"));
  if (std::ssize(threads) < members && !is_sample)
    return fail(Errc::not_found, "{}; use a name that resolves to every pod, such as a headless Service", counts);
  if (std::ssize(threads) > members && !threads.begin()->second.is_of_group)
    return fail(Errc::not_found, "{}; the others may serve another group", counts);
  if (!has_full_span(now)) return std::nullopt;
  if (const auto busy = value(now)) return busy->share;
  return fail(
      Errc::not_found,
      "a counter has restarted, or the wait time is missing or shows almost no work, as it does at any load with "
      "group.protocol=consumer or streams");
}

}  // namespace gantry::scrape

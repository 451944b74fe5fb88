#include "scrape/busy_share.h"

#include <algorithm>
#include <cmath>
#include <ranges>

#include "base/parse_number.h"
#include "prometheus/text_reader.h"

namespace gantry::scrape {
namespace {

constexpr std::string_view kProcessRatioSeries = "kafka_streams_stream_thread_metrics_process_ratio";
constexpr std::string_view kBlockedTimeSeries = "kafka_streams_stream_thread_metrics_blocked_time_ns_total";
constexpr std::string_view kStreamsVersionSeries = "kafka_streams_stream_metrics_version";
constexpr std::size_t kStreamThreadsMax = 256;  // of one instance; then resource_exhausted
constexpr std::size_t kThreadIdBytesMax = 512;
// A KIP-1071 thread reports 99 % blocked time at every load, so a smaller share says nothing.
constexpr double kTrustedUnblockedShare = 0.05;

std::optional<bool> is_streams_4_3_or_newer(std::string_view exposition) {
  const auto samples = prometheus::read_samples(exposition, kStreamsVersionSeries);
  if (!samples || samples->empty() || !samples->front().labels.contains("version")) return std::nullopt;
  const std::string_view version = samples->front().labels.at("version");
  const std::size_t dot = version.find('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::string_view rest = version.substr(dot + 1);
  const auto major_version = parse_number<int>(version.substr(0, dot));
  const auto minor_version = parse_number<int>(rest.substr(0, rest.find('.')));
  if (!major_version || !minor_version) return std::nullopt;
  return std::pair(*major_version, *minor_version) >= std::pair(4, 3);
}

}  // namespace

Result<StreamThreads> read_stream_threads(std::string_view exposition, std::string_view application_id,
                                          std::chrono::steady_clock::time_point at) {
  const ThreadMetrics common{.at = at, .has_windowed_ratio = is_streams_4_3_or_newer(exposition)};
  StreamThreads threads;
  for (const std::string_view series : {kProcessRatioSeries, kBlockedTimeSeries}) {
    const auto samples = prometheus::read_samples(exposition, series);
    if (!samples) return std::unexpected(samples.error());
    for (const prometheus::ScrapedSample& sample : *samples) {
      const auto id = sample.labels.find("thread_id");
      if (id == sample.labels.end() || id->second.size() > kThreadIdBytesMax) continue;
      ThreadMetrics& thread = threads.try_emplace(id->second, common).first->second;
      if (!std::isfinite(sample.value) || sample.value < 0) continue;
      if (series == kBlockedTimeSeries) {
        thread.blocked_s = sample.value / 1e9;
      } else if (sample.value <= 1) {
        thread.process_ratio = sample.value;
      }
    }
  }
  const std::string prefix = std::string(application_id) + "-";
  const auto is_foreign = [&](const auto& thread) { return !thread.first.starts_with(prefix); };
  if (!std::ranges::all_of(threads, is_foreign)) std::erase_if(threads, is_foreign);
  if (threads.empty())
    return fail(Errc::not_found, "the endpoint exports neither {} nor {}", kProcessRatioSeries, kBlockedTimeSeries);
  if (threads.size() > kStreamThreadsMax)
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

std::optional<double> BusyShareMeter::by_blocked_time() const {
  double sum = 0;
  for (const auto& [name, last] : rounds_.back().threads) {
    const ThreadMetrics& first = rounds_.front().threads.at(name);
    if (!first.blocked_s || last.blocked_s < first.blocked_s || last.at <= first.at) return std::nullopt;
    const std::chrono::duration<double> elapsed = last.at - first.at;
    sum += std::max(0.0, 1 - (*last.blocked_s - *first.blocked_s) / elapsed.count());
  }
  const double share = sum / static_cast<double>(rounds_.back().threads.size());
  return share >= kTrustedUnblockedShare ? std::optional(share) : std::nullopt;
}

std::optional<BusyShare> BusyShareMeter::value(std::chrono::steady_clock::time_point now) const {
  if (rounds_.empty() || now - rounds_.back().at > kWindow || rounds_.back().at - rounds_.front().at < kSpanMin)
    return std::nullopt;
  const StreamThreads& threads = rounds_.back().threads;
  const bool is_windowed =
      std::ranges::all_of(threads, [](const auto& thread) { return thread.second.has_windowed_ratio == true; });
  const auto ratio = by_process_ratio(), unblocked = by_blocked_time();
  const auto share = ratio && (is_windowed || !unblocked) ? ratio : unblocked;
  if (!share) return std::nullopt;
  return BusyShare{*share, threads.size()};
}

}  // namespace gantry::scrape

#include "init/cluster_watch.h"

#include <algorithm>
#include <ranges>
#include <thread>

namespace gantry::init {
namespace {

constexpr std::chrono::milliseconds kReadingIntervalMin{500};
// So the brokers get at most 200 readings a second.
constexpr std::chrono::milliseconds kReadingIntervalPerGroup{5};

// The samples of all groups stay near this size. Beyond it, only some of the readings are kept.
constexpr std::int64_t kSampleBytesMax = 8 << 20;

std::chrono::milliseconds sample_interval(const std::vector<GroupWatch>& watches, std::chrono::microseconds duration) {
  std::size_t round_bytes = 0;
  for (const GroupWatch& watch : watches) {
    const auto queues = static_cast<std::size_t>(watch.facts().all_queues());
    round_bytes += sizeof(scaling::FlowSample) + (queues * sizeof(scaling::PartitionOffsets));
  }
  return std::chrono::floor<std::chrono::milliseconds>(duration * static_cast<std::int64_t>(round_bytes) /
                                                       kSampleBytesMax);
}

}  // namespace

std::vector<Result<void>> watch_groups(LiveCluster& cluster, std::vector<GroupWatch>& watches,
                                       std::chrono::microseconds duration) {
  using Clock = std::chrono::steady_clock;
  const std::chrono::milliseconds interval =
      std::max<std::chrono::milliseconds>(kReadingIntervalMin, kReadingIntervalPerGroup * std::ssize(watches));
  const std::chrono::milliseconds between_samples = sample_interval(watches, duration);
  std::vector<const GroupFacts*> groups;
  for (GroupWatch& watch : watches) {
    watch.set_sample_interval(between_samples);
    groups.push_back(&watch.facts());
  }
  std::vector<Result<void>> results(watches.size());
  const auto is_watched = [](const Result<void>& result) { return result.has_value(); };
  const Clock::time_point start = Clock::now();
  const Clock::time_point end = start + duration;
  for (auto round = start; std::ranges::any_of(results, is_watched); round = Clock::now()) {
    std::size_t i = 0;
    for (const auto batch : groups | std::views::chunk(kGroupsPerBatchMax)) {
      for (const TimedReadings& read : cluster.read({batch.begin(), batch.end()})) {
        const auto at = std::chrono::round<std::chrono::milliseconds>(read.started_at - start);
        if (results[i]) results[i] = watches[i].add(read.readings, at);
        ++i;
      }
    }
    if (Clock::now() >= end) break;
    std::this_thread::sleep_until(std::min<Clock::time_point>(round + interval, end));
  }
  return results;
}

}  // namespace gantry::init

#include "kafka/reader/marker_sampler.h"

#include <algorithm>
#include <utility>

namespace gantry::kafka {
namespace {

// Empty if the prober had no memory for a fetch.
std::optional<double> sample_record_share(const Position& end, RecordProber& prober) {
  constexpr std::int64_t kOffsets = MarkerSampler::kOffsets;
  constexpr std::chrono::milliseconds kTimeLimit{250};
  constexpr double kNegligibleMarkers = 0.1;
  // Each marker follows a record. Further gaps are aborted records, which most consumers do get.
  constexpr double kRecordShareMin = 0.5;
  std::map<Position, std::int64_t> log_ends;
  for (std::int64_t offset = end.offset - kOffsets; offset < end.offset; ++offset)
    log_ends[{end.partition, offset}] = end.offset;
  const NextRecords found = prober.probe(log_ends, kTimeLimit);
  if (found.empty()) return std::nullopt;
  double read = 0, records = 0;
  for (const auto& [position, next] : found) {
    if (!next) return 1;
    ++read;
    const bool is_gap = next->offset > position.offset;
    if (!is_gap) ++records;
  }
  if (2 * read < kOffsets || records >= (1 - kNegligibleMarkers) * read) return 1;
  return std::max(kRecordShareMin, records / read);
}

}  // namespace

MarkerSampler::Samples MarkerSampler::select_due(std::span<GroupLag* const> groups, Renewal renewal) {
  const std::lock_guard lock(mutex_);
  const auto now = Clock::now();
  std::erase_if(entries_, [&](const auto& entry) { return now > entry.second.expires_at + kMaxAge; });
  const auto readable_offsets = [](const PartitionLag& one) {
    return one.unknown.empty() ? one.log_end.value_or(0) - one.log_start.value_or(0) : 0;
  };
  Samples due;
  for (GroupLag* group : groups) {
    for (const auto partitions : group->by_topic()) {
      const PartitionLag& longest = *std::ranges::max_element(partitions, {}, readable_offsets);
      const std::string& topic = longest.partition.topic;
      if (is_repartition_topic(topic, group->group) || readable_offsets(longest) < kOffsets) continue;
      const auto entry = entries_.find(topic);
      if (entry != entries_.end() && now < entry->second.expires_at) continue;
      Samples& samples = entry != entries_.end() && renewal == Renewal::deferred ? deferred_ : due;
      if (std::ssize(samples) < kSamplesMax) samples[topic] = {longest.partition, *longest.log_end};
    }
  }
  return due;
}

void MarkerSampler::take(const Samples& samples, RecordProber& prober) {
  for (const auto& [topic, end] : samples) {
    const auto share = sample_record_share(end, prober);
    if (!share) return;
    const std::lock_guard lock(mutex_);
    entries_[topic] = {*share, Clock::now() + (*share < 1 ? kMarkedMaxAge : kMaxAge)};
    deferred_.erase(topic);
  }
}

void MarkerSampler::fill(std::span<GroupLag* const> groups, RecordProber& prober, Renewal renewal) {
  if (groups.empty()) return;
  take(select_due(groups, renewal), prober);
  const std::lock_guard lock(mutex_);
  for (GroupLag* group : groups) {
    for (const std::string& topic : group->topics()) {
      const auto entry = entries_.find(topic);
      if (entry != entries_.end() && entry->second.record_share < 1 && !is_repartition_topic(topic, group->group))
        group->record_shares[topic] = entry->second.record_share;
    }
  }
}

bool MarkerSampler::has_deferred_samples() const {
  const std::lock_guard lock(mutex_);
  return !deferred_.empty();
}

void MarkerSampler::take_deferred_samples(RecordProber& prober) {
  std::unique_lock lock(mutex_);
  const Samples samples = std::exchange(deferred_, {});
  lock.unlock();
  take(samples, prober);
}

}  // namespace gantry::kafka

#include "kafka/reader/marker_sampler.h"

#include <algorithm>

namespace gantry::kafka {

double MarkerSampler::sample(const PartitionLag& partition) {
  constexpr std::chrono::milliseconds kTimeLimit{250};
  constexpr double kNegligibleMarkers = 0.1;
  // Each marker follows a record. Further gaps are aborted records, which most consumers do get.
  constexpr double kRecordShareMin = 0.5;
  std::map<Position, std::int64_t> log_ends;
  for (std::int64_t offset = *partition.log_end - kOffsets; offset < *partition.log_end; ++offset)
    log_ends[{partition.partition, offset}] = *partition.log_end;
  double read = 0, records = 0;
  for (const auto& [position, next] : prober_.probe(log_ends, kTimeLimit)) {
    if (!next) return 1;
    ++read;
    const bool is_gap = next->offset > position.offset;
    if (!is_gap) ++records;
  }
  if (2 * read < kOffsets || records >= (1 - kNegligibleMarkers) * read) return 1;
  return std::max(kRecordShareMin, records / read);
}

void MarkerSampler::fill(std::span<GroupLag* const> groups) {
  const auto now = Clock::now();
  std::erase_if(entries_, [&](const auto& entry) { return now > entry.second.expires_at + kMaxAge; });
  const auto readable_offsets = [](const PartitionLag& one) {
    return one.unknown.empty() ? one.log_end.value_or(0) - one.log_start.value_or(0) : 0;
  };
  int samples = 0;
  for (GroupLag* group : groups) {
    for (const auto partitions : group->by_topic()) {
      const PartitionLag& longest = *std::ranges::max_element(partitions, {}, readable_offsets);
      const std::string& topic = longest.partition.topic;
      if (is_repartition_topic(topic, group->group)) continue;
      Entry& entry = entries_[topic];
      if (now >= entry.expires_at && samples < kSamplesMax && readable_offsets(longest) >= kOffsets) {
        ++samples;
        entry.record_share = sample(longest);
        entry.expires_at = now + (entry.record_share < 1 ? kMarkedMaxAge : kMaxAge);
      }
      if (entry.record_share < 1) group->record_shares[topic] = entry.record_share;
    }
  }
}

}  // namespace gantry::kafka

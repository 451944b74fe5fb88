#include "kafka/reader/probe_cache.h"

#include <limits>

namespace gantry::kafka {

bool ProbeCache::observe_end(const TopicPartition& partition, std::int64_t end, Clock::time_point now) {
  if (ends_.size() >= kEntriesMax) ends_.clear();
  const auto [entry, is_new] = ends_.try_emplace(partition, LogEnd{end, now});
  LogEnd& known = entry->second;
  if (end < known.offset) {
    probes_.erase(probes_.lower_bound({partition, 0}),
                  probes_.upper_bound({partition, std::numeric_limits<std::int64_t>::max()}));
  }
  if (end != known.offset) known = {end, now + kQuietAfter};
  return is_new;
}

bool ProbeCache::may_be_empty(const Position& position, std::int64_t end, Clock::time_point now) const {
  if (end - position.offset <= kMarkersMax) return true;
  const auto log = ends_.find(position.partition);
  if (log == ends_.end() || now >= log->second.quiet_at) return true;
  const auto probe = probes_.find(position);
  return probe != probes_.end() && probe->second.record && probe->second.record->kind != NextRecord::Kind::committed;
}

const Result<NextRecord>* ProbeCache::find(const Position& position, std::int64_t end, Clock::time_point now) const {
  const auto probe = probes_.find(position);
  if (probe == probes_.end() || now >= probe->second.expires_at) return nullptr;
  const Result<NextRecord>& record = probe->second.record;
  // "No record" holds only up to where the fetch ended, and an open transaction may be aborted at any time.
  if (record && record->kind != NextRecord::Kind::committed && record->offset < end) return nullptr;
  return &record;
}

void ProbeCache::store(const NextRecords& records, Clock::time_point now) {
  if (now >= sweep_at_) {
    std::erase_if(probes_, [&](const auto& entry) { return now >= entry.second.expires_at; });
    sweep_at_ = now + kKeepErrors;
  }
  if (probes_.size() + records.size() > kEntriesMax) probes_.clear();
  for (const auto& [position, record] : records) {
    const bool lasting = record || record.error().code == Errc::permission_denied;
    probes_[position] = {record, now + (lasting ? kKeepRecords : kKeepErrors)};
  }
}

}  // namespace gantry::kafka

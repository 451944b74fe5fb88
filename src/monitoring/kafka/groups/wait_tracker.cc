#include "kafka/groups/wait_tracker.h"

#include <algorithm>
#include <cmath>

namespace gantry::kafka {

std::int64_t WaitTracker::Partition::next_offset() const {
  return probe ? std::max(position, probe->record.offset) : position;
}

bool WaitTracker::Partition::knows_next_record() const {
  return probe && probe->record.kind != NextRecord::Kind::none && probe->record.offset >= position;
}

// A consumer that commits after its last record stands before that record's marker.
bool WaitTracker::Partition::is_in_open_transaction() const {
  if (knows_next_record()) return probe->record.kind == NextRecord::Kind::in_open_transaction;
  return transaction_start && *transaction_start - next_offset() <= kMarkersMax;
}

bool WaitTracker::Partition::was_probed_within(Clock::duration time) const {
  return probed_at && read_at - *probed_at < time;
}

bool WaitTracker::Partition::is_backing_off() const {
  if (!probe_error) return false;
  return was_probed_within(probe_error->code == Errc::permission_denied ? kRetryDeniedAfter : kProbeIntervalMin);
}

void WaitTracker::Partition::set_age(PartitionLag& lag, std::int64_t now_unix_ms) const {
  const auto age_ms_of = [&](Clock::time_point at) { return (read_at - at) / std::chrono::milliseconds(1); };
  if (const auto arrival = history.arrival_of(next_offset())) {
    lag.age_ms = age_ms_of(*arrival);
  } else if (probe && probe->record.kind != NextRecord::Kind::none) {
    apply_probe(lag, probe->record, now_unix_ms);
    if (!lag.age_ms || knows_next_record()) return;
    // The group has moved on from the fetched record, towards the start of the history.
    const EndHistory::Point& start = history.oldest();
    const double share =
        static_cast<double>(position - probe->record.offset) / static_cast<double>(start.end - probe->record.offset);
    *lag.age_ms -= std::llround(share * static_cast<double>(*lag.age_ms - age_ms_of(start.at)));
  } else if (probe_error) {
    apply_probe(lag, std::unexpected(*probe_error), now_unix_ms);
  } else {
    lag.unknown = "the age is unknown until the oldest record has been fetched";
  }
}

void WaitTracker::observe(const GroupLag& group, Clock::time_point now) {
  read_at_ = now;
  const bool has_members = group.description && !group.description->members.empty();
  const bool doubts_new_lag = !had_lag_ && (leaves_gaps_ || !has_members);
  for (const PartitionLag& one : group.partitions) {
    if (!one.lag) continue;
    auto [entry, is_new] = partitions_.try_emplace(one.partition);
    Partition& partition = entry->second;
    if (*one.log_end < partition.end) {  // The log was recreated or truncated.
      partition = {};
      is_new = true;
    }
    const std::int64_t position = *one.log_end - *one.lag;
    if (position != partition.position || !partition.has_lag()) {
      partition.standing_since = now;
      partition.transaction_start.reset();
    }
    if (partition.probe && position < partition.probe->position) partition.probe.reset();
    partition.position = position;
    partition.end = *one.log_end;
    partition.read_at = now;
    partition.is_doubtful = is_new || doubts_new_lag;
    partition.history.add({now, partition.end}, partition.next_offset());
  }
  std::erase_if(partitions_, [&](const auto& entry) { return now - entry.second.read_at > kRecordMaxAge; });
}

std::vector<TopicPartition> WaitTracker::standing_partitions() const {
  std::vector<TopicPartition> standing;
  for (const auto& [name, partition] : partitions_) {
    const bool is_readable = partition.knows_next_record() && !partition.is_in_open_transaction();
    if (is_waiting(partition) && partition.standing_since < read_at_ && !is_readable) standing.push_back(name);
  }
  return standing;
}

void WaitTracker::set_stable_ends(const Offsets& stable_ends) {
  for (auto& [name, partition] : partitions_) {
    const auto found = stable_ends.find(name);
    if (found == stable_ends.end() || !found->second) continue;
    const std::int64_t stable_end = *found->second;
    const bool was_open = partition.is_in_open_transaction();
    if (was_open && partition.knows_next_record() && partition.probe->record.offset < stable_end)
      partition.probe.reset();
    partition.transaction_start = stable_end < partition.end ? std::optional(stable_end) : std::nullopt;
    // The transaction may have been aborted.
    if (was_open && !partition.is_in_open_transaction()) partition.is_doubtful = true;
  }
}

// The largest doubtful lag stands for the others, unless it proves to be empty.
WaitTracker::LogEnds WaitTracker::urgent_probes() const {
  LogEnds urgent, doubtful;
  bool has_verdict = false, has_found_none = false;
  for (const auto& [name, partition] : partitions_) {
    if (partition.read_at != read_at_ || partition.position == partition.end) continue;
    const bool is_small = partition.end - partition.position <= kMarkersMax;
    const bool is_probed = partition.probed_at >= read_at_ || partition.is_backing_off();
    if (partition.has_lag() && !partition.knows_next_record() && !is_probed) {
      if (is_small || partition.is_doubtful) (is_small ? urgent : doubtful)[{name, partition.position}] = partition.end;
    } else if (partition.is_doubtful && !is_small) {
      has_verdict |= partition.has_lag();
      has_found_none |= !partition.has_lag() && is_probed;
    }
  }
  if (has_found_none) {
    urgent.merge(doubtful);
  } else if (!has_verdict && !doubtful.empty()) {
    urgent.insert(
        *std::ranges::max_element(doubtful, {}, [](const auto& one) { return one.second - one.first.offset; }));
  }
  return urgent;
}

void WaitTracker::store(const LogEnds& probes, const NextRecords& records, Clock::time_point at) {
  for (const auto& [position, end] : probes) {
    const auto entry = partitions_.find(position.partition);
    const auto result = records.find(position);
    if (entry == partitions_.end() || result == records.end()) continue;
    Partition& partition = entry->second;
    const bool is_outdated = partition.probed_at > at || position.offset > partition.position || end > partition.end;
    if (is_outdated) continue;
    partition.probed_at = at;
    if (const Result<NextRecord>& record = result->second) {
      partition.probe = {position.offset, *record};
      partition.probe_error.reset();
      leaves_gaps_ |= record->offset >= end;
    } else {
      partition.probe_error = std::make_unique<Error>(record.error());
    }
  }
}

void WaitTracker::apply(GroupLag& group, std::int64_t now_unix_ms) {
  had_lag_ = false;
  for (PartitionLag& one : group.partitions) {
    if (one.lag.value_or(0) == 0) continue;
    const Partition& partition = partitions_.at(one.partition);
    if (!partition.has_lag()) {
      one.lag = one.age_ms = 0;
      continue;
    }
    had_lag_ = true;
    partition.set_age(one, now_unix_ms);
    one.before_record = partition.next_offset() - partition.position;
    one.open_transaction = partition.is_in_open_transaction();
  }
}

WaitTracker::LogEnds WaitTracker::deferred_probes() const {
  LogEnds probes;
  for (const auto& [name, partition] : partitions_) {
    if (!is_waiting(partition) || partition.is_backing_off()) continue;
    if (partition.was_probed_within(partition.knows_next_record() ? kRecordMaxAge : kProbeIntervalMin)) continue;
    // The lag of a stalled partition may be aborted records.
    const bool is_stalled = read_at_ - partition.standing_since >= kStalledAfter;
    if (is_stalled || !partition.history.arrival_of(partition.next_offset()))
      probes[{name, partition.position}] = partition.end;
  }
  return probes;
}

}  // namespace gantry::kafka

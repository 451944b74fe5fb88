#include "controller/elections/short_logs.h"

#include <algorithm>

namespace gantry::controller {

namespace {

// The set's last master, whether or not it still has that role.
struct LastMaster {
  std::optional<std::int64_t> id;
  std::optional<std::int64_t> predecessor;
  std::int32_t epoch = -1;
  std::int64_t recorded_offset = -1;

  bool was_followed_by(const Contender& broker) const {
    return broker.facts.broker_id == id || broker.facts.epoch >= epoch;
  }
};

LastMaster last_master_of(const replication::ReplicaSet& set) {
  LastMaster last;
  for (const replication::ElectionRecord& election : set.elections) {
    if (!election.new_master) continue;
    last.predecessor = std::exchange(last.id, election.new_master);
    last.epoch = election.master_epoch;
  }
  for (const replication::Candidate& candidate : set.candidates) {
    if (candidate.facts.broker_id == last.id) last.recorded_offset = candidate.facts.max_offset;
  }
  return last;
}

// Only the newest epoch counts, because a deposed master can go on confirming what its successor never had.
std::int64_t highest_confirm_offset(const replication::ReplicaSet& set, std::span<const Contender> members) {
  LogPosition highest{-1, -1};
  for (const Contender& one : members) {
    if (set.in_sync(one.facts.broker_id))
      highest = std::max(highest, LogPosition(one.confirmed.highest_epoch, one.confirmed.highest));
  }
  return highest.second;
}

std::int64_t required_offset(const replication::ReplicaSet& set, std::span<const Contender> members,
                             const Contender& broker) {
  const LastMaster last = last_master_of(set);
  const bool record_is_outdated = set.master_id && last.was_followed_by(broker);
  return std::max(highest_confirm_offset(set, members), record_is_outdated ? -1 : last.recorded_offset);
}

// Whether a broker that has lost nothing can still be below what the others have confirmed.
bool may_trail_others(const replication::ReplicaSet& set, const Contender& broker, bool is_placeholder) {
  // A master that is being stopped can still take sends, so a reading of it can be older than those of its slaves.
  if (set.stopped_for_switch() && broker.facts.broker_id == set.previous_master_id) return true;
  // Without allAckInSyncStateSet, a master confirms without its slaves, and the set must still fail over.
  if (broker.profile && broker.profile->settings) return !broker.profile->settings->all_ack;
  return set.master_id && !is_placeholder;
}

}  // namespace

std::optional<ShortLog> short_log_of(const replication::ReplicaSet& set, std::span<const Contender> members,
                                     const Contender& broker) {
  if (!broker.facts.alive || !set.in_sync(broker.facts.broker_id)) return std::nullopt;
  const LastMaster last = last_master_of(set);
  const bool is_placeholder = broker.facts.broker_id == last.predecessor && !last.was_followed_by(broker);
  ShortLog log{broker.facts.broker_id, broker.facts.max_offset, required_offset(set, members, broker)};
  if (may_trail_others(set, broker, is_placeholder)) {
    log.required = std::min(*log.required, broker.confirmed.highest);
  } else if (is_placeholder && last.recorded_offset < 0 && log.end >= 0) {
    log.required.reset();
  }
  return log.required && log.end >= *log.required ? std::nullopt : std::optional(log);
}

std::int64_t offset_to_record(const replication::ReplicaSet& set, std::span<const Contender> members) {
  std::int64_t offset = -1;
  for (const Contender& one : members) {
    if (set.in_sync(one.facts.broker_id)) offset = std::max(offset, required_offset(set, members, one));
  }
  return offset;
}

std::optional<ShortLog> bar_short_logs(const replication::ReplicaSet& set, std::span<Contender> members,
                                       bool unclean_allowed) {
  Contender* longest = nullptr;
  bool any_complete = false;
  bool any_missing = false;
  for (Contender& one : members) {
    if (!set.in_sync(one.facts.broker_id)) continue;
    one.barred = short_log_of(set, members, one).has_value();
    any_complete |= one.facts.alive && !one.barred;
    any_missing |= !one.facts.alive && !set.superseded(one.facts);
    if (one.barred && (longest == nullptr || one.facts.max_offset > longest->facts.max_offset)) longest = &one;
  }
  if (longest == nullptr || any_complete) return std::nullopt;
  const auto wins_unclean_election = [&](const Contender& one) {
    return one.facts.alive && !one.barred && !one.learner && position_of(one) > position_of(*longest);
  };
  longest->barred = unclean_allowed ? std::ranges::any_of(members, wins_unclean_election) : any_missing;
  return short_log_of(set, members, *longest);
}

}  // namespace gantry::controller

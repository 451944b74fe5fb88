// Finds the members of a sync-state set that lack acknowledged messages, as after a power loss. Pure.
//
// There are two kinds of evidence. Every controller remembers the highest confirm offset in each broker's heartbeats.
// And the record of the latest election, which is replicated, has an offset for the last master. If that election named
// it, this is where its log ended then. If the election found it lost, this is offset_to_record().
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "controller/elections/contender.h"
#include "replication/replica_set.h"

namespace gantry::controller {

struct ShortLog {
  std::int64_t broker_id = 0;
  std::int64_t end = 0;
  std::optional<std::int64_t> required{};  // Empty for a placeholder whose log cannot be compared with anything.
};

// Empty unless `broker`, one of `members`, is alive and in the sync-state set, and its log is too short.
std::optional<ShortLog> short_log_of(const replication::ReplicaSet& set, std::span<const Contender> members,
                                     const Contender& broker);

// The offset that a successor of the lost master must reach, or -1 if none is known.
std::int64_t offset_to_record(const replication::ReplicaSet& set, std::span<const Contender> members);

// Sets Contender::barred. If every live member of the sync-state set is short, returns the longest. That one is not
// barred if no other member can return, or if it would win an unclean election.
std::optional<ShortLog> bar_short_logs(const replication::ReplicaSet& set, std::span<Contender> members,
                                       bool unclean_allowed);

}  // namespace gantry::controller

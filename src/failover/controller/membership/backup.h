// The file that `gantry controller backup` writes and `restore` reads: a magic word, the fields of Backup, and a CRC-32C
// of everything before it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "controller/membership/recovery.h"

namespace gantry::controller {

struct Backup {
  std::string group;
  std::vector<std::string> names, addresses;  // Of the group's members, in the same order.
  std::uint64_t highest_node_id = 0;
  std::uint64_t index = 0, term = 0;  // Of the last applied log entry.
  std::int64_t taken_at_ms = 0;
  std::string snapshot;  // See replication/snapshot.h.

  bool operator==(const Backup&) const = default;
};

std::string encode_backup(const Backup& backup);
// Errors: corrupt; unimplemented if a newer release wrote it.
Result<Backup> decode_backup(std::string_view bytes);
// Replaces `file` atomically, and syncs it. Errors: as raft::write_durably().
Result<void> write_backup(const std::string& file, std::string_view bytes);
// What found_anew() needs. Errors: as decode_backup().
Result<Survivor> survivor_of(const Backup& backup);

// Prepares state that may be out of date for brokers that have kept running: see sync_state_epoch_after_restore().
// Each set also begins an epoch without a master, which lasts until its brokers or an operator confirm one.
Result<replication::State> as_unconfirmed(const replication::State& state, std::int64_t wall_ms);

}  // namespace gantry::controller

#include "controller/membership/backup.h"

#include <filesystem>

#include "base/checksum.h"
#include "controller/elections/catch_up.h"
#include "raft/durable_file.h"
#include "replication/bytes.h"
#include "replication/checks.h"
#include "replication/limits.h"
#include "replication/snapshot.h"

namespace gantry::controller {

namespace {

constexpr std::string_view kBackupMagic = "GNTRBACK";
constexpr std::uint32_t kBackupFormat = 1;
constexpr std::size_t kBackupChecksumBytes = 4;

void backup_fields(auto& codec, auto& backup) {
  codec(backup.group, backup.names, backup.addresses, backup.highest_node_id, backup.index, backup.term,
        backup.taken_at_ms, backup.snapshot);
}

}  // namespace

std::string encode_backup(const Backup& backup) {
  std::string bytes(kBackupMagic);
  replication::FieldWriter write(bytes, kBackupFormat);
  write(kBackupFormat);
  backup_fields(write, backup);
  put_fixed(bytes, crc32c(bytes));
  return bytes;
}

Result<Backup> decode_backup(std::string_view bytes) {
  if (!bytes.starts_with(kBackupMagic) || bytes.size() < kBackupMagic.size() + kBackupChecksumBytes)
    return fail(Errc::corrupt, "this is not a file written by gantry controller backup");
  const std::string_view guarded = bytes.substr(0, bytes.size() - kBackupChecksumBytes);
  if (get_fixed<std::uint32_t>(bytes.substr(guarded.size())) != crc32c(guarded))
    return fail(Errc::corrupt, "the backup is incomplete or damaged: its checksum is wrong; use another copy");
  replication::FieldReader read(guarded.substr(kBackupMagic.size()), kBackupFormat);
  std::uint32_t format = 0;
  read(format);
  if (format > kBackupFormat) {
    return fail(Errc::unimplemented, "the backup has format {}, and this gantry reads up to {}: use a newer gantry",
                format, kBackupFormat);
  }
  Backup backup;
  backup_fields(read, backup);
  if (!read.ok() || !read.at_end() || backup.names.empty() || backup.names.size() != backup.addresses.size())
    return fail(Errc::corrupt, "the backup is malformed");
  return backup;
}

Result<void> write_backup(const std::string& file, std::string_view bytes) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(file, error);
  if (error || (std::filesystem::exists(path, error) && !std::filesystem::is_regular_file(path, error)))
    return fail(Errc::invalid_argument, "expected the name of a regular file, got {:?}", file);
  return raft::write_durably(path.string(), {bytes});
}

Result<Survivor> survivor_of(const Backup& backup) {
  auto state = replication::decode_snapshot(backup.snapshot);
  if (!state) return std::unexpected(state.error());
  Survivor survivor;
  survivor.identity.group = backup.group;
  survivor.identity.name = backup.names.front();
  for (std::size_t n = 0; n < backup.names.size(); ++n)
    survivor.members.list.push_back({n + 1, backup.addresses[n], true, backup.names[n]});
  survivor.state = std::move(*state);
  survivor.version = replication::snapshot_version(backup.snapshot).value_or(survivor.version);
  survivor.last = {backup.index, backup.term};
  survivor.term = backup.term;
  survivor.free_id = backup.highest_node_id + 1;
  return survivor;
}

Result<replication::State> as_unconfirmed(const replication::State& state, std::int64_t wall_ms) {
  replication::State::Sets sets = state.sets();
  for (auto& [name, set] : sets) {
    set.sync_state_set_epoch = sync_state_epoch_after_restore(set.sync_state_set_epoch, wall_ms);
    if (set.sync_state_set.empty() || set.master_epoch == replication::kEpochMax) continue;
    replication::begin_epoch(set, std::nullopt,
                             {.reason = replication::ElectionReason::imported, .proposed_at_ms = wall_ms}, {});
    set.elections.back().old_master = set.previous_master_id.value_or(set.sync_state_set.front());
  }
  return replication::State::restore(std::move(sets), state.retired());
}

}  // namespace gantry::controller

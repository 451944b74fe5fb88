// What Handovers remembers of one change of master. Only its own source files include this.
#pragma once

#include <vector>

#include "controller/elections/handovers.h"

namespace gantry::controller {

// A slave's first handshake often fails, so it is woken frequently at first.
inline constexpr MonotonicMs kEagerRepeatMs = 200, kEagerForMs = 10'000, kRepeatMs = 1'000;

struct Handovers::Handover : std::enable_shared_from_this<Handover> {
  struct Broker {
    bool notified = false;
    bool in_flight = false;
    bool refuses = false;  // It would refuse again.
    bool observing = false;
    std::optional<MonotonicMs> observe_at;  // Set while a notice has had no response.
    std::uint32_t wakeups = 0;
  };

  std::string name;
  BrokerCall call;  // Reaches only the members of the set.
  std::int32_t master_epoch = 0;
  MonotonicMs began = 0;
  bool urgent = false;  // This leader has replaced the set's master.
  bool admitted = false;
  Turns::Turn turn;
  Progress progress;
  MonotonicMs step_began = 0;
  MonotonicMs due = 0;
  std::size_t awaited = 0;  // Responses that the current step waits for.
  std::map<std::int64_t, Broker> brokers;
  bool old_master_identified = false;
  bool reads_stopped_master = false;
  MetadataPtr inheritance;
  QueueComparison unfit_master;     // Its short queues, until their groups' offsets are lowered.
  std::shared_ptr<bool> lowering;   // Those requests end when this is reset.
  std::shared_ptr<bool> restoring;  // The copy ends when this is reset.
  int restores = 0;
  std::set<std::string> name_servers;  // Those that have yet to name the new master.
  bool routed = false;                 // One of them does.
  std::string replication_address;
  std::vector<std::int64_t> kept;                  // Until they are in the sync-state set, or are no longer awaited.
  std::optional<std::int32_t> first_report_epoch;  // Of the sync-state set in notice_without_members().
  bool members_connected = false;  // Until then, being in the sync-state set does not show that a slave follows.
  bool checking_connections = false;
  std::optional<MonotonicMs> placeholder_replaced_at;
  MonotonicMs placeholder_dropped_at = 0;  // When the master was last told not to wait for it.
  MonotonicMs slave_silence_ms = 0;        // haSendHeartbeatInterval
  bool holding = false;
  std::vector<Reader> readers;

  std::int64_t min_in_sync() const { return progress.min_in_sync.value_or(2); }  // Nobody is kept for a lower one.

  std::optional<std::int64_t> placeholder(const replication::ReplicaSet& set) const {
    const auto old = set.previous_master_id;
    return !members_connected && old && old != set.master_id && set.in_sync(*old) ? old : std::nullopt;
  }
};

}  // namespace gantry::controller

// The part of Liveness that reports heartbeats to other controllers and merges their reports.
#include <algorithm>
#include <utility>

#include "controller/heartbeats/liveness.h"

namespace gantry::controller {

namespace {

ReportedHeartbeat to_reported(const Heartbeat& heartbeat) {
  return {.cluster_name = heartbeat.cluster_name,
          .broker_name = heartbeat.broker_name,
          .broker_id = heartbeat.broker_id,
          .address = heartbeat.address,
          .epoch = heartbeat.epoch,
          .max_offset = heartbeat.max_offset,
          .timeout_ms = std::clamp(heartbeat.timeout_ms, Liveness::kTimeoutMinMs, Liveness::kTimeoutMaxMs),
          .priority = heartbeat.priority,
          .confirm_offset = heartbeat.confirm_offset};
}

}  // namespace

void Liveness::remember_misplaced(const Heartbeat& heartbeat, MonotonicMs now) {
  if (misplaced_.size() == kMisplacedMax) misplaced_.pop_front();
  ReportedHeartbeat numbers = to_reported(heartbeat);
  numbers.cluster_name = numbers.broker_name = numbers.address = {};
  misplaced_.push_back({std::string(heartbeat.cluster_name), std::string(heartbeat.broker_name),
                        std::string(heartbeat.address), std::string(heartbeat.source), numbers, now, ++revision_});
}

[[gnu::flatten]] HeartbeatReport Liveness::report(const HeartbeatQuery& query, MonotonicMs now) const {
  // A revision that does not exist yet was issued before this process restarted.
  const std::uint64_t after = query.after_revision > revision_ ? 0 : query.after_revision;
  HeartbeatReport page{.revision = revision_};
  if (after == revision_) return page;
  std::size_t name_bytes = 0;
  const auto include = [&](ReportedHeartbeat heartbeat, MonotonicMs seen, bool closed) {
    if (now - seen > heartbeat.timeout_ms || (!closed && seen < backlog_until_)) return;
    heartbeat.age_ms = static_cast<std::uint32_t>(now - seen);
    heartbeat.closed = closed;
    name_bytes += heartbeat.cluster_name.size() + heartbeat.broker_name.size() + heartbeat.address.size();
    page.heartbeats.push_back(heartbeat);
  };
  for (const Misplaced& one : misplaced_) {
    if (query.offset != 0 || one.revision <= after) continue;
    ReportedHeartbeat heartbeat = one.heartbeat;
    heartbeat.cluster_name = one.cluster_name;
    heartbeat.broker_name = one.broker_name;
    heartbeat.address = one.address;
    include(heartbeat, one.seen, false);
  }
  for (std::uint32_t index = query.offset; index < brokers_.size(); ++index) {
    const Broker& broker = brokers_[index];
    const std::uint64_t revision = query.sparse ? broker.sparse_revision : broker.revision;
    if (revision <= after || !broker.set || broker.direct == Direct::none) continue;
    if (page.heartbeats.size() == HeartbeatReport::kPageSize || name_bytes >= HeartbeatReport::kPageNameBytes) {
      page.next_offset = index;
      break;
    }
    include(to_reported(latest_heartbeat(broker)), broker.direct_seen, broker.direct == Direct::closed);
  }
  return page;
}

Liveness::Seen Liveness::on_relayed(std::uint64_t controller, const Heartbeat& heartbeat, MonotonicMs seen,
                                    MonotonicMs now) {
  begin(now);
  if (now - seen > std::clamp(heartbeat.timeout_ms, kTimeoutMinMs, kTimeoutMaxMs)) return Seen::again;
  std::uint32_t index = find(heartbeat.cluster_name, heartbeat.broker_name, heartbeat.broker_id);
  if (index != kNone && seen < brokers_[index].relays_ignored_until) return Seen::again;
  const Seen result = admit(heartbeat, index, now);
  if (result == Seen::refused || result == Seen::elsewhere) return result;

  Broker& broker = brokers_[index];
  const bool direct = receives_directly(broker, now);
  if (direct && broker.address != heartbeat.address) return Seen::again;
  if (!direct || seen - broker.direct_seen >= broker.timeout_ms / kSparsePerTimeout)
    depends_on_relays_until_ = std::max(depends_on_relays_until_, now + std::min(heartbeat.timeout_ms, kTimeoutMaxMs));
  std::erase_if(broker.relays, [&](const Relay& relay) {
    return relay.controller == controller || now - relay.seen > broker.timeout_ms;
  });
  broker.relays.push_back({controller, seen});
  if (result == Seen::again && seen <= broker.last_seen) return result;
  // First-hand data is never overwritten, or report() would pass relayed data on.
  if (!direct) record_log(broker, heartbeat, seen, result == Seen::back);
  mark_alive(index, heartbeat, seen);
  return result;
}

void Liveness::on_relayed_close(std::uint64_t controller, const Heartbeat& heartbeat, MonotonicMs now,
                                std::vector<LostBroker>& all) {
  const std::uint32_t index = find(heartbeat.cluster_name, heartbeat.broker_name, heartbeat.broker_id);
  if (index == kNone) return;
  Broker& broker = brokers_[index];
  std::erase_if(broker.relays, [&](const Relay& relay) { return now - relay.seen > broker.timeout_ms; });
  const auto removed = std::erase_if(broker.relays, [&](const Relay& relay) { return relay.controller == controller; });
  if (removed == 0 || receives_directly(broker, now)) return;
  if (broker.relays.empty()) return mark_closed(broker, all);
  if (broker.direct == Direct::closed) await_other_connections(index, now);
}

void Liveness::on_relay_lost(std::uint64_t controller, std::vector<LostBroker>& all) {
  for (Broker& broker : brokers_) {
    if (!broker.set) continue;
    const auto removed =
        std::erase_if(broker.relays, [&](const Relay& relay) { return relay.controller == controller; });
    if (removed > 0 && broker.closing && broker.relays.empty()) mark_closed(broker, all);
  }
}

std::size_t Liveness::direct_count(MonotonicMs now) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      brokers_, [&](const Broker& broker) { return broker.set != nullptr && receives_directly(broker, now); }));
}

}  // namespace gantry::controller

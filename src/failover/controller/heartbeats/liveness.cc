#include "controller/heartbeats/liveness.h"

#include <algorithm>
#include <utility>

#include "base/temporary.h"

namespace gantry::controller {

using replication::BrokerFacts;

namespace {

// Cluster and broker name of what Liveness::key() made.
std::pair<std::string_view, std::string_view> set_names(std::string_view key) {
  const std::size_t end = key.find('\0');
  return {key.substr(0, end), key.substr(end + 1)};
}
void set_names(Temporary<std::string> auto&& key) = delete;

bool have_same_host(std::string_view one, std::string_view other) {
  return one.substr(0, one.rfind(':')) == other.substr(0, other.rfind(':'));
}

}  // namespace

std::string_view Liveness::key(std::string_view cluster_name, std::string_view broker_name) const {
  const std::size_t size = cluster_name.size() + 1 + broker_name.size();
  if (key_.size() < size) key_.resize(size);
  char* const end = std::ranges::copy(cluster_name, key_.data()).out;
  *end = '\0';
  std::ranges::copy(broker_name, end + 1);
  return {key_.data(), size};
}

[[gnu::flatten]] std::uint32_t Liveness::find(std::string_view cluster_name, std::string_view broker_name,
                             std::int64_t broker_id) const {
  const auto set = sets_.find(key(cluster_name, broker_name));
  if (set == sets_.end()) return kNone;
  for (const std::uint32_t index : set->second) {
    if (brokers_[index].id == broker_id) return index;
  }
  return kNone;
}

std::uint32_t Liveness::add(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id) {
  auto set = sets_.find(key(cluster_name, broker_name));
  if (set == sets_.end()) set = sets_.emplace(key(cluster_name, broker_name), std::vector<std::uint32_t>{}).first;
  std::uint32_t index = 0;
  if (free_.empty()) {
    index = static_cast<std::uint32_t>(brokers_.size());
    brokers_.emplace_back();
  } else {
    index = free_.back();
    free_.pop_back();
  }
  Broker& broker = brokers_[index];
  const std::uint32_t generation = broker.generation;
  broker = Broker{};
  broker.generation = generation;
  broker.set = &set->first;
  broker.id = broker_id;
  set->second.push_back(index);
  return index;
}

Liveness::Seen Liveness::admit(const Heartbeat& heartbeat, std::uint32_t& index, MonotonicMs now) {
  const bool back = index == kNone || !alive(brokers_[index], now);
  if (back || brokers_[index].address != heartbeat.address) {
    const Standing standing = standing_of_ ? standing_of_(heartbeat) : Standing::stranger;
    if (standing == Standing::elsewhere) return Seen::elsewhere;
    if (index == kNone && size() >= brokers_max_ && standing != Standing::member) return Seen::refused;
  }
  if (index == kNone) index = add(heartbeat.cluster_name, heartbeat.broker_name, heartbeat.broker_id);
  return back ? Seen::back : Seen::again;
}

Liveness::Seen Liveness::on_heartbeat(const Heartbeat& heartbeat, MonotonicMs now) {
  begin(now);
  std::uint32_t index = find(heartbeat.cluster_name, heartbeat.broker_name, heartbeat.broker_id);
  const Seen seen = admit(heartbeat, index, now);
  if (seen == Seen::elsewhere) remember_misplaced(heartbeat, now);
  if (seen == Seen::elsewhere || seen == Seen::refused) return seen;
  Broker& broker = brokers_[index];
  const bool is_new = broker.connection != heartbeat.connection || broker.direct != Direct::open;
  if (is_new) {
    take_off(index);
    connections_[heartbeat.connection].push_back(index);
    broker.connection = heartbeat.connection;
    broker.source = heartbeat.source;
  }
  record_log(broker, heartbeat, now, !receives_directly(broker, now));
  broker.direct = Direct::open;
  broker.direct_seen = now;
  broker.revision = ++revision_;
  mark_alive(index, heartbeat, now);
  if (is_new || now - broker.sparse_seen >= broker.timeout_ms / kSparsePerTimeout) {
    broker.sparse_revision = revision_;
    broker.sparse_seen = now;
  }
  return seen;
}

// A running broker loses no message. If it reports less, the heartbeat was overtaken, or it has cut off part of a message.
void Liveness::record_log(Broker& broker, const Heartbeat& heartbeat, MonotonicMs seen, bool is_back) {
  if (broker.heard && heartbeat.max_offset > broker.max_offset) broker.advanced_at = seen;
  if (std::exchange(broker.restarted, false) || is_back ||
      std::pair(heartbeat.epoch, heartbeat.max_offset) > std::pair(broker.epoch, broker.max_offset)) {
    broker.epoch = heartbeat.epoch;
    broker.max_offset = heartbeat.max_offset;
  }
  broker.confirmed.record(heartbeat.epoch, heartbeat.max_offset, heartbeat.confirm_offset);
}

void Liveness::mark_alive(std::uint32_t index, const Heartbeat& heartbeat, MonotonicMs seen) {
  Broker& broker = brokers_[index];
  if (broker.address != heartbeat.address) broker.address = heartbeat.address;
  broker.priority = heartbeat.priority;
  broker.timeout_ms = std::clamp(heartbeat.timeout_ms, kTimeoutMinMs, kTimeoutMaxMs);
  broker.last_seen = seen;
  broker.silent_since = std::max(broker.silent_since, seen);
  broker.closed = broker.closing = false;
  broker.heard = true;
  broker.told = false;
  // The wheel looks when the timeout of some former heartbeat is over, and then again later: not moved each time. Only
  // a shorter timeout needs an earlier look.
  if (broker.due < 0 || broker.due > deadline(broker)) schedule(index, deadline(broker));
}

void Liveness::mark_closed(Broker& broker, std::vector<LostBroker>& all) {
  broker.closed = true;
  broker.presumed_until = 0;
  broker.relays.clear();
  // Another controller may read the broker's last heartbeat slightly later. That must not revive the broker.
  broker.relays_ignored_until = std::max(turned_, broker.last_seen) + std::min(kBacklogMs, broker.timeout_ms / 2);
  if (!std::exchange(broker.told, true)) all.push_back(lost(broker, LostBroker::Why::connection_closed));
}

// Leaves the broker only kCloseGraceMs of its timeout, in case a controller hangs and never reports its own close.
void Liveness::await_other_connections(std::uint32_t index, MonotonicMs now) {
  Broker& broker = brokers_[index];
  broker.closing = true;
  broker.presumed_until = 0;
  broker.last_seen = std::min(broker.last_seen, now + kCloseGraceMs - broker.timeout_ms);
  depends_on_relays_until_ = std::max(depends_on_relays_until_, now + broker.timeout_ms);
  if (broker.due < 0 || broker.due > deadline(broker)) schedule(index, deadline(broker));
}

void Liveness::take_off(std::uint32_t index) {
  const auto connection = connections_.find(brokers_[index].connection);
  if (connection == connections_.end()) return;
  std::erase(connection->second, index);
  if (connection->second.empty()) connections_.erase(connection);
}

void Liveness::on_closed(std::uint64_t connection, std::vector<LostBroker>& all) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return;
  const std::vector<std::uint32_t> indices = std::move(found->second);
  connections_.erase(found);
  for (const std::uint32_t index : indices) {
    Broker& broker = brokers_[index];
    // A connection that stopped carrying heartbeats says nothing about a broker that now sends them elsewhere.
    const bool obsolete = !broker.relays.empty() && !receives_directly(broker, broker.last_seen);
    broker.direct = Direct::closed;
    broker.revision = broker.sparse_revision = ++revision_;
    if (obsolete) continue;
    const MonotonicMs now = std::max(turned_, broker.direct_seen);
    std::erase_if(broker.relays, [&](const Relay& relay) { return now - relay.seen > broker.timeout_ms; });
    if (broker.relays.empty()) {
      mark_closed(broker, all);
    } else {
      await_other_connections(index, now);
    }
  }
}

void Liveness::on_dropped(std::uint64_t connection) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return;
  for (const std::uint32_t index : found->second) brokers_[index].connection = 0;
  connections_.erase(found);
}

MonotonicMs Liveness::deadline(const Broker& broker) const {
  const MonotonicMs seen = broker.closed ? -1 : broker.last_seen + broker.timeout_ms;
  return std::max(seen, leading_ ? broker.presumed_until : -1);
}

void Liveness::begin(MonotonicMs now) {
  if (!std::exchange(begun_, true)) turned_ = now - now % kSlotMs;
}

void Liveness::schedule(std::uint32_t index, MonotonicMs due) {
  Broker& broker = brokers_[index];
  broker.due = due;
  // what is further away than the wheel is long is looked at on the way
  const MonotonicMs furthest = turned_ + kSlotMs * static_cast<MonotonicMs>(kSlots - 1);
  const MonotonicMs at = std::clamp(due, turned_, furthest);
  wheel_[static_cast<std::size_t>(at / kSlotMs) % kSlots].push_back({index, broker.generation, due});
}

void Liveness::expire(MonotonicMs now, std::vector<LostBroker>& all) {
  const MonotonicMs until = now - now % kSlotMs;
  begin(now);
  // after a long pause every slot is looked at once
  turned_ = std::max(turned_, until - kSlotMs * static_cast<MonotonicMs>(kSlots));
  while (turned_ < until) {
    std::vector<Place> places = std::move(wheel_[static_cast<std::size_t>(turned_ / kSlotMs) % kSlots]);
    wheel_[static_cast<std::size_t>(turned_ / kSlotMs) % kSlots] = {};
    turned_ += kSlotMs;
    for (const Place& place : places) {
      Broker& broker = brokers_[place.broker];
      if (broker.generation != place.generation || broker.due != place.due) continue;
      broker.due = -1;
      const MonotonicMs by = deadline(broker);
      if (by >= now) {
        schedule(place.broker, by);
      } else if (by >= 0 && !std::exchange(broker.told, true)) {
        using enum LostBroker::Why;
        const bool closed = broker.closed || broker.closing;
        all.push_back(lost(broker, !broker.heard ? never_heard : closed ? connection_closed : silent));
      }
    }
  }
}

void Liveness::lead(MonotonicMs now) {
  begin(now);
  leading_ = true;
  for (std::uint32_t index = 0; index < brokers_.size(); ++index) {
    Broker& broker = brokers_[index];
    if (!broker.set) continue;
    // What happened to a broker is told by its connection to this node as well as to the leader of before.
    const bool gone = broker.heard && (broker.closed || broker.closing);
    presume(index, gone ? 0 : std::max(now, broker.last_seen) + broker.timeout_ms);
  }
}

void Liveness::stood_still(MonotonicMs ms, MonotonicMs now) {
  backlog_until_ = now + kBacklogMs;
  for (Broker& broker : brokers_) {
    if (broker.last_seen + broker.timeout_ms >= now - ms) broker.last_seen += ms;
    if (broker.presumed_until >= now - ms) broker.presumed_until += ms;
  }
}

void Liveness::confirm_silence(MonotonicMs from, MonotonicMs until) {
  for (std::uint32_t index = 0; index < brokers_.size(); ++index) {
    Broker& broker = brokers_[index];
    if (!broker.set || broker.told || std::max(from, broker.silent_since) + broker.timeout_ms >= until) continue;
    broker.last_seen = std::min(broker.last_seen, broker.silent_since);
    broker.presumed_until = std::min(broker.presumed_until, until);
    schedule(index, until);
  }
}

void Liveness::presume(std::uint32_t index, MonotonicMs until) {
  Broker& broker = brokers_[index];
  broker.silent_since = std::max(broker.silent_since, until - broker.timeout_ms);
  broker.presumed_until = until;
  broker.told = false;
  if (broker.due < 0 || broker.due > until) schedule(index, until);
}

void Liveness::expect(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                      std::int64_t default_timeout_ms, MonotonicMs now) {
  begin(now);
  if (find(cluster_name, broker_name, broker_id) != kNone) return;
  const std::uint32_t index = add(cluster_name, broker_name, broker_id);
  Broker& broker = brokers_[index];
  broker.timeout_ms = std::clamp(default_timeout_ms, kTimeoutMinMs, kTimeoutMaxMs);
  presume(index, now + broker.timeout_ms);
}

void Liveness::returning(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                         MonotonicMs now) {
  const std::uint32_t index = find(cluster_name, broker_name, broker_id);
  if (index != kNone && !alive(brokers_[index], now)) presume(index, now + brokers_[index].timeout_ms);
}

void Liveness::renew_presumption(const replication::ReplicaSet& set, std::int64_t broker_id, MonotonicMs limit,
                                 MonotonicMs now) {
  const std::uint32_t index = find(set.cluster_name, set.broker_name, broker_id);
  if (index == kNone) return;
  const Broker& broker = brokers_[index];
  const MonotonicMs until = std::min(now + broker.timeout_ms, limit);
  if (now <= deadline(broker) && until > broker.presumed_until) presume(index, until);
}

void Liveness::follow() {
  leading_ = false;
  for (Broker& broker : brokers_) broker.presumed_until = 0;
}

bool Liveness::alive(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                     MonotonicMs now) const {
  const std::uint32_t index = find(cluster_name, broker_name, broker_id);
  return index != kNone && alive(brokers_[index], now);
}

MonotonicMs Liveness::last_heard(std::string_view cluster_name, std::string_view broker_name,
                                 std::int64_t broker_id) const {
  const std::uint32_t index = find(cluster_name, broker_name, broker_id);
  if (index == kNone) return 0;
  MonotonicMs heard = brokers_[index].direct_seen;
  for (const Relay& relay : brokers_[index].relays) heard = std::max(heard, relay.seen);
  return heard;
}

bool Liveness::heard_lately(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                            MonotonicMs now) const {
  constexpr MonotonicMs kOverdueMinMs = 3'000;
  const std::uint32_t index = find(cluster_name, broker_name, broker_id);
  if (index == kNone || !alive(brokers_[index], now)) return false;
  return now - brokers_[index].last_seen <= std::max(kOverdueMinMs, brokers_[index].timeout_ms / 3);
}

std::vector<BrokerFacts> Liveness::facts(const replication::ReplicaSet& set, MonotonicMs now) const {
  std::vector<BrokerFacts> all;
  all.reserve(set.members.size());
  const auto indices = sets_.find(key(set.cluster_name, set.broker_name));
  for (const auto& member : set.members) {
    BrokerFacts facts{.broker_id = member.broker_id};
    if (indices != sets_.end()) {
      for (const std::uint32_t index : indices->second) {
        const Broker& broker = brokers_[index];
        if (broker.id != member.broker_id) continue;
        const bool presumed = leading_ && set.master_id == broker.id && now <= broker.presumed_until;
        // one that was heard before this controller knew its members may be another process
        facts.alive = (alive(broker, now) && broker.address == member.address) || presumed;
        facts.epoch = broker.epoch;
        facts.max_offset = broker.max_offset;
        facts.priority = broker.heard ? broker.priority : facts.priority;
      }
    }
    all.push_back(facts);
  }
  return all;
}

std::string_view Liveness::address(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                                   MonotonicMs now) const {
  const std::uint32_t index = find(cluster_name, broker_name, broker_id);
  return index != kNone && alive(brokers_[index], now) ? brokers_[index].address : std::string_view{};
}

std::optional<BrokerIdentity> Liveness::identity(std::uint64_t connection) const {
  const auto found = connections_.find(connection);
  if (found == connections_.end() || found->second.empty()) return std::nullopt;
  const Broker& broker = brokers_[found->second.front()];
  const auto [cluster_name, broker_name] = set_names(*broker.set);
  return BrokerIdentity{cluster_name, broker_name, broker.id};
}

bool Liveness::may_be_stranger(const replication::ReplicaSet& set, std::uint64_t connection, std::string_view source,
                               MonotonicMs now) const {
  bool shares_host = false;
  if (const auto indices = sets_.find(key(set.cluster_name, set.broker_name)); indices != sets_.end()) {
    for (const std::uint32_t index : indices->second) {
      const Broker& broker = brokers_[index];
      if (!receives_directly(broker, now)) continue;
      const bool is_member = set.address_of(broker.id) == broker.address;
      if (broker.connection == connection) return !is_member;
      shares_host |= !is_member && have_same_host(broker.source, source);
    }
  }
  return shares_host || std::ranges::any_of(misplaced_, [&](const Misplaced& one) {
           return now <= one.seen + one.heartbeat.timeout_ms && one.broker_name == set.broker_name &&
                  set.address_of(one.heartbeat.broker_id) != one.address && have_same_host(one.source, source);
         });
}

void Liveness::moved(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                     MonotonicMs now) {
  const std::uint32_t index = find(cluster_name, broker_name, broker_id);
  if (index == kNone) return;
  take_off(index);
  Broker& broker = brokers_[index];
  broker.connection = 0;
  broker.direct = Direct::none;
  broker.relays.clear();
  broker.closed = broker.told = true;
  broker.presumed_until = 0;
  broker.last_seen = now;
}

void Liveness::forget(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id) {
  const std::uint32_t index = find(cluster_name, broker_name, broker_id);
  if (index != kNone) remove(index);
}

void Liveness::remove(std::uint32_t index) {
  take_off(index);
  Broker& broker = brokers_[index];
  const auto set = sets_.find(*broker.set);
  std::erase(set->second, index);
  if (set->second.empty()) sets_.erase(set);
  broker.set = nullptr;
  ++broker.generation;
  free_.push_back(index);
}

void Liveness::forget_silent(MonotonicMs now, std::size_t count, const IsMember& is_member) {
  for (std::size_t i = 0; i < std::min(count, brokers_.size()); ++i) {
    swept_ = (swept_ + 1) % brokers_.size();
    const Broker& broker = brokers_[swept_];
    if (!broker.set) continue;
    const MonotonicMs silent_since = std::max(broker.last_seen + broker.timeout_ms, broker.presumed_until);
    if (now <= silent_since + kForgottenAfterMs) continue;
    const auto [cluster_name, broker_name] = set_names(*broker.set);
    if (!is_member(cluster_name, broker_name, broker.id)) remove(static_cast<std::uint32_t>(swept_));
  }
}

std::size_t Liveness::alive_count(MonotonicMs now) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      brokers_, [&](const Broker& broker) { return broker.set != nullptr && alive(broker, now); }));
}

bool Liveness::any_alive(std::string_view cluster_name, std::string_view broker_name, MonotonicMs now) const {
  const auto set = sets_.find(key(cluster_name, broker_name));
  return set != sets_.end() &&
         std::ranges::any_of(set->second, [&](std::uint32_t index) { return alive(brokers_[index], now); });
}

std::optional<std::size_t> Liveness::visit_alive(std::size_t offset, std::size_t count, MonotonicMs now,
                                                 const std::function<void(const Heartbeat&)>& visit) const {
  const std::size_t end = std::min(offset + count, brokers_.size());
  for (std::size_t index = offset; index < end; ++index) {
    if (brokers_[index].set && alive(brokers_[index], now)) visit(latest_heartbeat(brokers_[index]));
  }
  return end < brokers_.size() ? std::optional(end) : std::nullopt;
}

void Liveness::visit_alive_of(std::string_view cluster_name, std::string_view broker_name, MonotonicMs now,
                              const std::function<void(const Heartbeat&)>& visit) const {
  const auto set = sets_.find(key(cluster_name, broker_name));
  if (set == sets_.end()) return;
  for (const std::uint32_t index : set->second) {
    if (alive(brokers_[index], now)) visit(latest_heartbeat(brokers_[index]));
  }
}

Heartbeat Liveness::latest_heartbeat(const Broker& broker) {
  const auto [cluster_name, broker_name] = set_names(*broker.set);
  return {cluster_name, broker_name,       broker.id,         broker.address,
          broker.epoch, broker.max_offset, broker.timeout_ms, broker.priority,
          0,            broker.confirmed.latest};
}

LostBroker Liveness::lost(const Broker& broker, LostBroker::Why why) const {
  const auto [cluster_name, broker_name] = set_names(*broker.set);
  return {std::string(cluster_name), std::string(broker_name), broker.id, why};
}

}  // namespace gantry::controller

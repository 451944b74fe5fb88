// The book of heartbeats (904): which broker of which replica set was seen when, on which connection, with what data. It
// says who became silent, by a timer wheel: a heartbeat costs one look-up, and time passing costs only what is due.
//
// Values and time in, values out: no clock, no socket. Times are milliseconds of a monotonic clock. One replica set's
// brokers are kept together, so that the facts of a set are read in one place.
//
// A leader presumes more than it saw: until one heartbeat timeout after its own election a broker is not called silent,
// since it may just not have spoken to this node yet.
//
// A heartbeat is direct (from the broker) or relayed (from another controller's report). Either keeps a broker alive.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "controller/heartbeats/confirm_offsets.h"
#include "controller/heartbeats/heartbeat_report.h"
#include "controller/heartbeats/spread.h"
#include "replication/facts.h"
#include "replication/replica_set.h"

namespace gantry::controller {

using MonotonicMs = std::int64_t;

struct Heartbeat {
  std::string_view cluster_name;
  std::string_view broker_name;
  std::int64_t broker_id = 0;
  std::string_view address;  // brokerAddr: where the broker serves clients
  std::int32_t epoch = -1;
  std::int64_t max_offset = -1;
  std::int64_t timeout_ms = 10'000;
  std::int32_t priority = 2'147'483'647;
  std::uint64_t connection = 0;  // that it came on
  std::int64_t confirm_offset = -1;
  std::string_view source{};  // The far end of `connection`, as host:port.
};

struct LostBroker {
  enum class Why {
    connection_closed,
    silent,
    never_heard
  };  // never_heard: presumed alive at the election, for nothing
  std::string cluster_name;
  std::string broker_name;
  std::int64_t broker_id = 0;
  Why why = Why::silent;
};

class Liveness {
 public:
  static constexpr std::size_t kBrokersMax =
      400'000;  // heartbeats of further ones are dropped; members have a place always
  static constexpr MonotonicMs kForgottenAfterMs = 600'000;  // of silence beyond its timeout, unless it is a member
  static constexpr std::int64_t kTimeoutMinMs = 100;         // shorter and longer ones are taken as these
  static constexpr std::int64_t kTimeoutMaxMs = 3'600'000;
  static constexpr MonotonicMs kSlotMs = 25;  // how late expire() may tell, at most, beside the time between its calls

  static constexpr MonotonicMs kCloseGraceMs = 2'000;  // Apache brokers send a heartbeat every second.

  // Of who sends a heartbeat. Members have a place always. elsewhere: the id is that of a member at another address, of whom
  // this heartbeat says nothing: two processes have one id, as after copying a store, or it moved and has not registered yet.
  enum class Standing { stranger, member, elsewhere };
  using StandingOf = std::function<Standing(const Heartbeat& heartbeat)>;

  // `standing_of` is asked only of who was not alive at that address. Empty: all are strangers.
  explicit Liveness(std::size_t brokers_max = kBrokersMax, StandingOf standing_of = {})
      : brokers_max_(brokers_max), standing_of_(std::move(standing_of)) {}

  // back: it was not alive before; refused: kBrokersMax; elsewhere: as Standing says. The last two change nothing.
  enum class Seen { again, back, refused, elsewhere };
  Seen on_heartbeat(const Heartbeat& heartbeat, MonotonicMs now);

  // Its peer has ended the connection. The brokers whose newest heartbeats came on it are lost at once, unless another
  // controller receives their heartbeats. Those are lost when all such connections have closed, or if no new heartbeat
  // comes within kCloseGraceMs.
  void on_closed(std::uint64_t connection, std::vector<LostBroker>& lost);
  // It has ended, but not by the brokers' doing: they have the rest of their timeouts to be heard on another one.
  void on_dropped(std::uint64_t connection);

  // One page of the direct heartbeats and closed connections, for another controller.
  HeartbeatReport report(const HeartbeatQuery& query, MonotonicMs now) const;
  // `controller` received the heartbeat at `seen` or later, by this node's clock. An outdated one returns Seen::again.
  Seen on_relayed(std::uint64_t controller, const Heartbeat& heartbeat, MonotonicMs seen, MonotonicMs now);
  // Whether a broker has lately been alive only through relayed heartbeats, so that sparse reports are not enough.
  bool depends_on_relays(MonotonicMs now) const { return now < depends_on_relays_until_; }
  // The broker closed its connection to `controller`. It is lost if no other controller receives its heartbeats.
  void on_relayed_close(std::uint64_t controller, const Heartbeat& heartbeat, MonotonicMs now,
                        std::vector<LostBroker>& lost);

  // `controller` is unavailable, so it will report no closed connection.
  void on_relay_lost(std::uint64_t controller, std::vector<LostBroker>& lost);

  // Who became silent since the last call; each loss is told once. To be called every kSlotMs or so.
  void expire(MonotonicMs now, std::vector<LostBroker>& lost);

  // This node leads: it judges nobody before a full timeout from now but those whose connections it saw closed, who are lost
  // with the next expire(). `expect` names brokers that must be there (the
  // masters), so that one that was never heard is lost after default_timeout_ms.
  void lead(MonotonicMs now);
  // This node has done nothing for `ms`, and what brokers sent meanwhile is not read yet: that time is not theirs.
  void stood_still(MonotonicMs ms, MonotonicMs now);
  // Every heartbeat that was sent between `from` and `until` has been read. Brokers that were silent for a whole timeout
  // in that time lose what stood_still() granted them, and are lost with the next expire().
  void confirm_silence(MonotonicMs from, MonotonicMs until);
  void expect(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
              std::int64_t default_timeout_ms, MonotonicMs now);
  // One of them that was heard before but not lately has spoken otherwise: it has a full timeout of its own to be heard.
  void returning(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id, MonotonicMs now);
  // A broker that is alive or presumed so gets a full timeout from now, but not beyond `limit`. A lost one stays lost.
  void renew_presumption(const replication::ReplicaSet& set, std::int64_t broker_id, MonotonicMs limit, MonotonicMs now);
  void follow();

  bool alive(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
             MonotonicMs now) const;
  MonotonicMs last_seen(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id) const {
    const std::uint32_t index = find(cluster_name, broker_name, broker_id);
    return index == kNone ? 0 : brokers_[index].last_seen;
  }
  // When any controller last received a heartbeat. Unlike last_seen(), a standstill does not move it.
  MonotonicMs last_heard(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id) const;
  // When a heartbeat last showed a higher offset than the one before, or 0.
  MonotonicMs last_advanced(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id) const {
    const std::uint32_t index = find(cluster_name, broker_name, broker_id);
    return index == kNone ? 0 : brokers_[index].advanced_at;
  }
  ConfirmOffsets confirm_offsets(const replication::ReplicaSet& set, std::int64_t broker_id) const {
    const std::uint32_t index = find(set.cluster_name, set.broker_name, broker_id);
    return index == kNone ? ConfirmOffsets() : brokers_[index].confirmed;
  }
  // Alive, and not overdue by several heartbeats.
  bool heard_lately(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                    MonotonicMs now) const;
  // By this node, whether or not it still is.
  bool heard(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id) const {
    const std::uint32_t index = find(cluster_name, broker_name, broker_id);
    return index != kNone && brokers_[index].heard;
  }
  // Whether it has ever sent a heartbeat to this process from its present address.
  bool heard_directly(const replication::ReplicaSet& set, std::int64_t broker_id) const {
    const std::uint32_t index = find(set.cluster_name, set.broker_name, broker_id);
    return index != kNone && brokers_[index].direct != Direct::none;
  }
  // Of every member. The master also counts as alive while the leader only presumes it.
  std::vector<replication::BrokerFacts> facts(const replication::ReplicaSet& set, MonotonicMs now) const;
  // Where its heartbeats say that it serves; empty when it is not alive.
  std::string_view address(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id,
                           MonotonicMs now) const;

  // Whose heartbeats come on the connection, of several anyone, the same each time; nullopt: nobody's. Valid until the
  // next change.
  std::optional<BrokerIdentity> identity(std::uint64_t connection) const;

  // Whether a request may come from a running broker that claims to belong to the set, but whose ID and address are not
  // those of a member. A broker can send its requests and its heartbeats on different connections, so a connection
  // without a member's heartbeats is judged by its host. `source` is its far end.
  bool may_be_stranger(const replication::ReplicaSet& set, std::uint64_t connection, std::string_view source,
                       MonotonicMs now) const;

  // The broker has registered, which it does when it starts. Its next heartbeat may show a shorter log.
  void restarted(const replication::ReplicaSet& set, std::int64_t broker_id) {
    const std::uint32_t index = find(set.cluster_name, set.broker_name, broker_id);
    if (index != kNone) brokers_[index].restarted = true;
  }
  // Registered at another address from now on: it has yet to be heard from there.
  void moved(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id, MonotonicMs now);
  void forget(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id);
  // Looks at the next `count` brokers, and forgets those that are silent since long and no members. To be called often.
  using IsMember = std::function<bool(std::string_view cluster_name, std::string_view broker_name, std::int64_t id)>;
  void forget_silent(MonotonicMs now, std::size_t count, const IsMember& is_member);
  std::size_t size() const { return brokers_.size() - free_.size(); }
  std::size_t alive_count(MonotonicMs now) const;
  std::size_t direct_count(MonotonicMs now) const;  // Live brokers that send heartbeats to this node.
  bool any_alive(std::string_view cluster_name, std::string_view broker_name, MonotonicMs now) const;
  // Visits the live brokers among `count` entries from `offset`. Returns the next offset, or nullopt at the end.
  std::optional<std::size_t> visit_alive(std::size_t offset, std::size_t count, MonotonicMs now,
                                         const std::function<void(const Heartbeat&)>& visit) const;
  // Visits the live brokers that claim to belong to a set, whether or not they are its members.
  void visit_alive_of(std::string_view cluster_name, std::string_view broker_name, MonotonicMs now,
                      const std::function<void(const Heartbeat&)>& visit) const;

 private:
  static constexpr std::uint32_t kNone = 0xffff'ffff;
  static constexpr std::size_t kSlots = 1'024;
  static constexpr std::size_t kMisplacedMax = 256;  // The oldest is dropped; brokers repeat their heartbeats.
  static constexpr MonotonicMs kBacklogMs = 500;     // Allowed for reading what arrived during a stall.
  static constexpr std::int64_t kSparsePerTimeout = 4;

  enum class Direct : std::uint8_t { none, open, closed };  // The broker's heartbeat connection to this node.
  struct Relay {
    std::uint64_t controller = 0;
    MonotonicMs seen = 0;
  };
  // A heartbeat with Standing::elsewhere. The leader needs it to correct an outdated registration.
  struct Misplaced {
    std::string cluster_name, broker_name, address, source;
    ReportedHeartbeat heartbeat;  // Without its texts.
    MonotonicMs seen = 0;
    std::uint64_t revision = 0;
  };

  // What facts() reads comes first, in one cache line: writes ask for the facts of sets at random.
  struct alignas(64) Broker {
    std::int64_t id = 0;
    MonotonicMs last_seen = 0;
    std::int64_t timeout_ms = 0;
    MonotonicMs presumed_until = 0;
    std::int64_t max_offset = -1;
    std::int32_t epoch = -1;
    std::int32_t priority = 0;
    bool heard = false;            // ever
    bool closed = true;            // its connection has ended; also before its first heartbeat
    bool told = false;             // its loss was
    bool closing = false;          // A connection closed, and no heartbeat has come since.
    std::uint32_t generation = 0;  // of this place in brokers_
    std::uint64_t connection = 0;
    const std::string* set = nullptr;  // the key in sets_; null: free
    std::string address;
    std::string source;    // The far end of `connection`.
    MonotonicMs due = -1;  // when the wheel looks at it; -1: it does not
    Direct direct = Direct::none;
    bool restarted = false;  // No heartbeat has come since.
    ConfirmOffsets confirmed;
    MonotonicMs direct_seen = 0;
    std::uint64_t revision = 0;  // Of the last direct heartbeat or close.
    std::uint64_t sparse_revision = 0;  // The same for HeartbeatQuery::sparse.
    MonotonicMs sparse_seen = 0;
    std::vector<Relay> relays;   // The other controllers that receive its heartbeats.
    MonotonicMs relays_ignored_until = 0;
    MonotonicMs advanced_at = 0;   // When a heartbeat last showed more data.
    MonotonicMs silent_since = 0;  // The start of its current timeout. stood_still() does not move it.
  };
  struct Place {
    std::uint32_t broker = kNone;
    std::uint32_t generation = 0;
    MonotonicMs due = 0;
  };
  struct KeyHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view key) const { return std::hash<std::string_view>{}(key); }
  };
  using Sets = std::unordered_map<std::string, std::vector<std::uint32_t>, KeyHash, std::equal_to<>>;

  std::string_view key(std::string_view cluster_name, std::string_view broker_name) const;
  std::uint32_t find(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id) const;
  std::uint32_t add(std::string_view cluster_name, std::string_view broker_name, std::int64_t broker_id);
  void remove(std::uint32_t index);
  bool alive(const Broker& broker, MonotonicMs now) const {
    return !broker.closed && now <= broker.last_seen + broker.timeout_ms;
  }
  static bool receives_directly(const Broker& broker, MonotonicMs now) {
    return broker.direct == Direct::open && now <= broker.direct_seen + broker.timeout_ms;
  }
  static Heartbeat latest_heartbeat(const Broker& broker);
  // Decides whether the heartbeat counts. If it does and `index` is kNone, adds the broker and sets `index`.
  Seen admit(const Heartbeat& heartbeat, std::uint32_t& index, MonotonicMs now);
  static void record_log(Broker& broker, const Heartbeat& heartbeat, MonotonicMs seen, bool is_back);
  void mark_alive(std::uint32_t index, const Heartbeat& heartbeat, MonotonicMs seen);
  void mark_closed(Broker& broker, std::vector<LostBroker>& lost);
  void await_other_connections(std::uint32_t index, MonotonicMs now);
  void remember_misplaced(const Heartbeat& heartbeat, MonotonicMs now);
  MonotonicMs deadline(const Broker& broker) const;
  void begin(MonotonicMs now);
  void presume(std::uint32_t index, MonotonicMs until);  // to be alive; a loss is told once more after it
  void schedule(std::uint32_t index, MonotonicMs due);
  void take_off(std::uint32_t index);
  LostBroker lost(const Broker& broker, LostBroker::Why why) const;

  std::size_t brokers_max_;
  StandingOf standing_of_;
  Sets sets_;  // by "cluster\0broker"
  std::vector<Broker> brokers_;
  std::vector<std::uint32_t> free_;
  std::size_t swept_ = 0;  // where forget_silent() goes on
  std::unordered_map<std::uint64_t, std::vector<std::uint32_t>> connections_;
  std::array<std::vector<Place>, kSlots> wheel_;
  MonotonicMs turned_ = 0;  // slots before this time are done
  bool begun_ = false;      // turned_ is set
  bool leading_ = false;
  std::uint64_t revision_ = 0;  // Counts direct heartbeats and closes.
  std::deque<Misplaced> misplaced_;
  // Heartbeats read before this time may have waited through a stall. Their age is unknown, so they are not reported.
  MonotonicMs backlog_until_ = 0;
  MonotonicMs depends_on_relays_until_ = 0;
  mutable std::string key_;  // of the look-up under way: its memory is used again
};

}  // namespace gantry::controller

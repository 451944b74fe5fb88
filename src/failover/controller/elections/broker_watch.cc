#include "controller/elections/broker_watch.h"

#include <algorithm>

#include "controller/elections/broker_identity.h"
#include "controller/elections/broker_requests.h"
#include "net/refusal.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {

constexpr MonotonicMs kWatchRequestMs = 3'000;
constexpr std::size_t kWatchedNameServersMax = 8;
constexpr int kSlaveReadingsMax = 10;  // Failures in a row, after which an in-sync slave is asked only rarely.
// A master's settings age by passes, because a pass over many sets can outlast any fixed time.
constexpr int kChecksPerReading = BrokerWatch::kSettingsKeptMs / BrokerWatch::kPassMs;

// A connection that times out says nothing about the broker.
bool refuses_connections(const Result<wire::Command>& response) {
  return !response && net::is_refusal(response.error());
}

// While its election is withheld, a slave keeps trying to connect to the lost master. If that broker returned with a
// shorter log, the slave would cut its own to match. A name server can give it the address again, so this is repeated.
void detach_withheld_candidate(const Replica& replica, const BrokerCall& call, const replication::ReplicaSet& set) {
  const auto candidate = replica.withheld_candidate(set.broker_name);
  if (!candidate || set.master_id || !set.previous_master_id) return;
  const BrokerCall call_member = members_only(call, replica, set.broker_name);
  call_member(std::string(set.address_of(*candidate)), follow_request({}, set.address_of(*set.previous_master_id), 0),
              kWatchRequestMs, [](const Result<wire::Command>&) {});
}

}  // namespace

void BrokerWatch::tick() {
  if (!replica_.has_state()) return;
  const auto& sets = replica_.state().sets();
  auto next = sets.upper_bound(last_set_);
  if (next == sets.end()) {
    if (replica_.now() - pass_began_ < kPassMs) return;
    pass_began_ = replica_.now();
    next = sets.begin();
    std::erase_if(watched_, [&](const auto& entry) {
      const replication::ReplicaSet* set = replica_.state().find(entry.first.first);
      return !entry.second.in_flight && (set == nullptr || set->member(entry.first.second) == nullptr);
    });
  }
  const std::size_t share = std::clamp((sets.size() / kTicksPerPass) + 1, kSetsPerTickMin, kSetsPerTickMax);
  for (std::size_t visited = 0; visited < share && next != sets.end(); ++visited, ++next) {
    last_set_ = next->first;
    visit(next->second);
  }
}

void BrokerWatch::visit(const replication::ReplicaSet& set) {
  detach_withheld_candidate(replica_, call_, set);
  for (const replication::Member& member : set.members) {
    const Key key(set.broker_name, member.broker_id);
    const bool is_master = member.broker_id == set.master_id;
    const bool is_in_sync = set.in_sync(member.broker_id);
    const bool wanted = !is_in_sync || (replica_.judges() && set.sync_state_set.size() > 1);
    const auto found = watched_.find(key);
    if (found != watched_.end() && found->second.in_flight) continue;
    if (!wanted || !replica_.liveness().alive(set.cluster_name, set.broker_name, member.broker_id, replica_.now())) {
      if (found != watched_.end()) watched_.erase(found);
    } else if (found != watched_.end() && is_master && !found->second.name_servers.empty() &&
               found->second.checks < kChecksPerReading) {
      ++found->second.checks;
      check_master(key, set);
    } else if (found == watched_.end() || needs_reading(found->second, is_in_sync && !is_master)) {
      read_settings(key, member.address);
    }
  }
}

bool BrokerWatch::needs_reading(const Watched& watched, bool is_in_sync_slave) const {
  const bool may_be_starting = watched.failures > 0 && watched.failures < kSlaveReadingsMax;
  const MonotonicMs kept_ms = is_in_sync_slave && !may_be_starting ? kSlaveSettingsKeptMs : kSettingsKeptMs;
  return replica_.now() - watched.read_at >= kept_ms;
}

void BrokerWatch::read_settings(const Key& key, const std::string& address) {
  watched_[key].in_flight = true;
  call_(address, wire::make_request(wire::request_code::kGetBrokerConfig), kWatchRequestMs,
        [this, key](const Result<wire::Command>& response) {
          Watched& watched = watched_[key];
          watched.in_flight = false;
          watched.checks = 0;
          watched.failures = response ? 0 : std::min(watched.failures + 1, kSlaveReadingsMax);
          // A broker that is starting sends a heartbeat before it listens, so a failed request is repeated sooner.
          watched.read_at = replica_.now() - (response ? 0 : kSettingsKeptMs - kWatchRequestMs);
          const auto settings = settings_in(response);
          if (!settings || settings->broker_name != key.first) return;
          watched.name_servers = settings->name_servers;
          watched.name_servers.resize(std::min(watched.name_servers.size(), kWatchedNameServersMax));
          replica_.set_learner(key.first, key.second, settings->async_learner);
        });
}

void BrokerWatch::check_master(const Key& key, const replication::ReplicaSet& set) {
  Watched& watched = watched_[key];
  watched.in_flight = true;
  const std::string address(set.master_address());
  const auto conclude = [this, key, epoch = set.master_epoch](bool has_left) {
    watched_[key].in_flight = false;
    if (has_left) replica_.master_shut_down(key.first, epoch);
  };
  Search search{member_group_request(set), watched.name_servers,
                [address](std::string_view body) { return names_master(body, address); }, conclude};
  call_(address, wire::make_request(wire::request_code::kExchangeBrokerHaInfo), kWatchRequestMs,
        [this, search = std::move(search)](const Result<wire::Command>& response) {
          if (refuses_connections(response)) return search_name_servers(search);
          search.done(false);
        });
}

// The end of the log is read last, so that it is as recent as possible.
void BrokerWatch::probe(const std::string& broker_name, const std::string& address, Replica::Probed done) {
  call_(address, wire::make_request(wire::request_code::kGetBrokerConfig), kWatchRequestMs,
        [this, broker_name, address, done = std::move(done)](const Result<wire::Command>& config) {
          if (refuses_connections(config)) return check_candidate(broker_name, address, [done] { done(std::nullopt); });
          if (!config) return done(std::nullopt);
          call_(address, wire::make_request(wire::request_code::kGetBrokerEpochCache), kWatchRequestMs,
                [done, profile = broker_profile_of(*config)](const Result<wire::Command>& log) mutable {
                  if (const auto end = log_end_of(log)) profile.log_end.emplace(end->epoch, end->offset);
                  done(std::move(profile));
                });
        });
}

// A starting broker also refuses connections and is in no name server. But it has not told its name servers yet,
// because those of its former process were forgotten when that stopped sending heartbeats.
void BrokerWatch::check_candidate(const std::string& broker_name, const std::string& address,
                                  std::function<void()> done) {
  const replication::ReplicaSet* set = replica_.state().find(broker_name);
  if (set == nullptr) return done();
  for (const replication::Member& member : set->members) {
    const auto found = watched_.find({broker_name, member.broker_id});
    if (member.address != address || found == watched_.end()) continue;
    const auto conclude = [this, key = found->first, done = std::move(done)](bool has_left) {
      if (has_left) replica_.broker_stopping(key.first, key.second);
      done();
    };
    return search_name_servers({member_group_request(*set), found->second.name_servers,
                                [address](std::string_view body) { return names_broker(body, address); }, conclude});
  }
  done();
}

// A firewall can refuse connections too. So a name server must respond, and none may still name the broker.
void BrokerWatch::search_name_servers(Search search) {
  if (search.name_servers.empty()) return search.done(search.has_response);
  const std::string name_server = search.name_servers.back();
  search.name_servers.pop_back();
  call_(name_server, search.request, kWatchRequestMs, [this, search](const Result<wire::Command>& response) mutable {
    if (succeeded(response) && search.names_it(response->body)) return search.done(false);
    search.has_response |= succeeded(response);
    search_name_servers(std::move(search));
  });
}

}  // namespace gantry::controller

#include "controller/elections/broker_watch.h"

#include <algorithm>

#include "controller/elections/broker_requests.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {

constexpr MonotonicMs kWatchRequestMs = 3'000;
constexpr std::size_t kWatchedNameServersMax = 8;
// A master's settings age by passes, because a pass over many sets can outlast any fixed time.
constexpr int kChecksPerReading = BrokerWatch::kSettingsKeptMs / BrokerWatch::kPassMs;

// A connection that times out says nothing about the broker.
bool refuses_connections(const Result<wire::Command>& response) {
  return !response && response.error().code == Errc::unavailable &&
         response.error().message.contains("Connection refused");
}

// While its election is withheld, a slave keeps trying to connect to the lost master. If that broker returned with a
// shorter log, the slave would cut its own to match. A name server can give it the address again, so this is repeated.
void detach_withheld_candidate(const Replica& replica, const BrokerCall& call, const replication::ReplicaSet& set) {
  const auto candidate = replica.withheld_candidate(set.broker_name);
  if (!candidate || set.master_id || !set.previous_master_id) return;
  call(std::string(set.address_of(*candidate)), follow_request({}, set.address_of(*set.previous_master_id), 0),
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
    const bool wanted = is_master ? replica_.judges() && set.sync_state_set.size() > 1 : !set.in_sync(member.broker_id);
    const auto found = watched_.find(key);
    if (found != watched_.end() && found->second.in_flight) continue;
    if (!wanted || !replica_.liveness().alive(set.cluster_name, set.broker_name, member.broker_id, replica_.now())) {
      if (found != watched_.end()) watched_.erase(found);
    } else if (found != watched_.end() && is_master && !found->second.name_servers.empty() &&
               found->second.checks < kChecksPerReading) {
      ++found->second.checks;
      check_master(key, set);
    } else if (found == watched_.end() || replica_.now() - found->second.read_at >= kSettingsKeptMs) {
      read_settings(key, member.address);
    }
  }
}

void BrokerWatch::read_settings(const Key& key, const std::string& address) {
  watched_[key].in_flight = true;
  call_(address, wire::make_request(wire::request_code::kGetBrokerConfig), kWatchRequestMs,
        [this, key](const Result<wire::Command>& response) {
          Watched& watched = watched_[key];
          watched.in_flight = false;
          watched.checks = 0;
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
  watched_[key].in_flight = true;
  call_(std::string(set.master_address()), wire::make_request(wire::request_code::kExchangeBrokerHaInfo),
        kWatchRequestMs, [this, key, epoch = set.master_epoch](const Result<wire::Command>& response) {
          if (refuses_connections(response)) return confirm_shutdown(key, epoch, 0, false);
          watched_[key].in_flight = false;
        });
}

// A firewall can refuse connections too. So a name server must respond, and none may still name the master.
void BrokerWatch::confirm_shutdown(const Key& key, std::int32_t epoch, std::size_t name_server, bool confirmed) {
  Watched& watched = watched_[key];
  const replication::ReplicaSet* set = replica_.state().find(key.first);
  watched.in_flight = set != nullptr && set->master_epoch == epoch && name_server < watched.name_servers.size();
  if (!watched.in_flight) {
    if (confirmed) replica_.master_shut_down(key.first, epoch);
    return;
  }
  call_(watched.name_servers[name_server], member_group_request(*set), kWatchRequestMs,
        [=, this, address = std::string(set->master_address())](const Result<wire::Command>& response) {
          if (succeeded(response) && names_master(response->body, address)) {
            watched_[key].in_flight = false;
          } else {
            confirm_shutdown(key, epoch, name_server + 1, confirmed || succeeded(response));
          }
        });
}

}  // namespace gantry::controller

#include "proxy/discovery/clusters.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>

#include "routing/broker_names.h"

namespace gantry::proxy {

namespace {

const wire::BrokerData* find_broker(const Cluster& cluster, std::string_view name) {
  const auto& brokers = cluster.discovery->brokers();
  const auto found = brokers.find(name);
  return found == brokers.end() ? nullptr : &found->second;
}

void update_labels(Cluster& cluster) {
  cluster.labels.clear();
  for (const auto& [name, broker] : cluster.discovery->brokers()) {
    routing::Labels& labels = cluster.labels[name] = {{"broker", name}, {"cluster", broker.cluster}};
    if (broker.zone_name) labels.emplace("zone", *broker.zone_name);
  }
}

// Call it before note_lost_masters(), whose record still shows the previous update.
void note_outages(Cluster& cluster) {
  constexpr std::chrono::minutes kAbsenceMax{10}, kRegistrationMax{1};
  const auto now = std::chrono::steady_clock::now();
  const auto has_master = [&](std::string_view name) {
    const wire::BrokerData* broker = find_broker(cluster, name);
    return broker != nullptr && rocketmq::master_of(*broker) != nullptr;
  };
  for (const auto& [name, until] : cluster.had_master_until) {
    if (until > now && !has_master(name)) cluster.outages[name] = {.ends_at = now + kAbsenceMax};
  }
  for (auto& [name, outage] : cluster.outages) {
    if (!outage.has_returned && has_master(name)) outage = {.ends_at = now + kRegistrationMax, .has_returned = true};
  }
  std::erase_if(cluster.outages, [&](const auto& entry) { return entry.second.ends_at <= now; });
}

void note_lost_masters(Cluster& cluster) {
  const auto before = std::exchange(cluster.had_master_until, {});
  for (const auto& [name, broker] : cluster.discovery->brokers()) {
    if (rocketmq::master_of(broker) != nullptr) {
      cluster.had_master_until[name] = std::chrono::steady_clock::time_point::max();
    } else if (const auto found = before.find(name); found != before.end()) {
      cluster.had_master_until[name] = std::min(found->second, std::chrono::steady_clock::now());
    }
  }
}

}  // namespace

routing::Labels Cluster::labels_of(std::string_view broker) const {
  const auto found = labels.find(broker);
  return found == labels.end() ? routing::Labels{{"broker", std::string(broker)}} : found->second;
}

std::vector<std::string> Cluster::masters() const {
  std::vector<std::string> addresses;
  for (const auto& [broker_name, broker] : discovery->brokers()) {
    if (const std::string* master = rocketmq::master_of(broker)) addresses.push_back(*master);
  }
  return addresses;
}

const std::string* broker_address(const wire::BrokerData& broker, bool reads) {
  if (const std::string* master = rocketmq::master_of(broker)) return master;
  const bool slave_serves = (reads || broker.enable_acting_master) && !broker.broker_addrs.empty();
  return slave_serves ? &broker.broker_addrs.begin()->second : nullptr;
}

std::string no_such_broker(std::string_view name) {
  return fmt::format("broker {} is not known to the name servers, or has no master", name);
}

void Clusters::use(std::vector<ClusterPtr> clusters) {
  // A single cluster owns its brokers too.
  if (all_.size() == 1) keep_owners();
  const auto previous = std::exchange(all_, std::move(clusters));
  std::erase_if(owners_, [this](const auto& entry) {
    return all_.size() == 1 ||
           std::ranges::none_of(all_, [&](const ClusterPtr& one) { return one.get() == entry.second; });
  });
  on_demand_ = all_.size() == 1 ? all_.front()->discovery->on_demand() : nullptr;
  for (const ClusterPtr& cluster : all_) {
    if (std::ranges::find(previous, cluster) != previous.end()) continue;
    if (tls_) cluster->discovery->use_tls(tls_);
    update_labels(*cluster);
    cluster->discovery->start([this, added = cluster.get()] { updated(*added); });
  }
  for (const ClusterPtr& cluster : previous) {
    if (std::ranges::find(all_, cluster) == all_.end()) cluster->discovery->stop();
  }
}

void Clusters::use_tls(std::shared_ptr<net::TlsContext> tls) {
  tls_ = std::move(tls);
  for (const ClusterPtr& cluster : all_) cluster->discovery->use_tls(tls_);
}

bool Clusters::any_pending() const {
  return std::ranges::any_of(
      all_, [](const auto& cluster) { return cluster->discovery->state() == DiscoveryState::pending; });
}

bool Clusters::has_missing_brokers() const {
  return std::ranges::any_of(all_, [](const auto& cluster) { return cluster->discovery->has_missing_brokers(); });
}

Result<void> Clusters::check_broker_names() const {
  routing::BrokerNames names;
  for (const ClusterPtr& cluster : all_) {
    for (const auto& [name, broker] : cluster->discovery->brokers()) names.add(cluster->name, broker);
  }
  return names.check();
}

// A change of the owner would hide the messages that the former one has stored.
void Clusters::keep_owners() {
  std::erase_if(owners_, [](const auto& entry) {
    return entry.second->discovery->presence(entry.first) == BrokerPresence::unknown;
  });
  for (const ClusterPtr& cluster : all_) {
    for (const auto& [name, broker] : cluster->discovery->brokers()) {
      if (const Cluster* current = owner(name)) owners_[name] = current;
    }
  }
}

const Cluster* Clusters::owner(std::string_view broker) const {
  if (const auto kept = owners_.find(broker); kept != owners_.end()) {
    const BrokerPresence presence = kept->second->discovery->presence(broker);
    if (presence == BrokerPresence::retained) return owner_of_retained(*kept->second, broker);
    if (presence != BrokerPresence::unknown) return kept->second;
  }
  for (const ClusterPtr& cluster : all_) {
    const BrokerPresence presence = cluster->discovery->presence(broker);
    if (presence == BrokerPresence::retained) return owner_of_retained(*cluster, broker);
    if (presence != BrokerPresence::unknown) return cluster.get();
    if (cluster->discovery->state() == DiscoveryState::pending) break;
  }
  return nullptr;
}

// The broker has moved if another cluster now lists it at the same address.
const Cluster* Clusters::owner_of_retained(const Cluster& former, std::string_view broker) const {
  const auto address_in = [&](const Cluster& cluster) {
    const wire::BrokerData* data = find_broker(cluster, broker);
    return data == nullptr ? nullptr : broker_address(*data, false);
  };
  const std::string* address = address_in(former);
  for (const ClusterPtr& cluster : all_) {
    if (cluster->discovery->presence(broker) != BrokerPresence::listed) continue;
    const std::string* listed = address_in(*cluster);
    if (listed != nullptr && address != nullptr && *listed == *address) return cluster.get();
  }
  return &former;
}

const wire::BrokerData* Clusters::find(std::string_view broker) const {
  const Cluster* cluster = all_.size() == 1 ? all_.front().get() : owner(broker);
  return cluster == nullptr ? nullptr : find_broker(*cluster, broker);
}

const std::string* Clusters::address(std::string_view broker, bool reads) const {
  const wire::BrokerData* data = find(broker);
  return data == nullptr ? nullptr : broker_address(*data, reads);
}

const std::string* Clusters::master(std::string_view broker) const {
  const wire::BrokerData* data = find(broker);
  return data == nullptr ? nullptr : rocketmq::master_of(*data);
}

bool Clusters::has_slaves(std::string_view broker) const {
  const wire::BrokerData* data = find(broker);
  return data != nullptr && data->broker_addrs.size() > (rocketmq::master_of(*data) == nullptr ? 0U : 1U);
}

bool Clusters::had_master_within(std::string_view broker, std::chrono::seconds period) const {
  const Cluster* cluster = owner(broker);
  if (cluster == nullptr) return false;
  const auto found = cluster->had_master_until.find(broker);
  return found != cluster->had_master_until.end() && found->second > std::chrono::steady_clock::now() - period;
}

bool Clusters::is_restarting(std::string_view broker) const {
  return std::ranges::any_of(all_, [&](const ClusterPtr& cluster) {
    return cluster->outages.contains(broker) || cluster->discovery->presence(broker) == BrokerPresence::retained;
  });
}

std::vector<std::string> Clusters::masters() const {
  std::vector<std::string> addresses;
  for (const ClusterPtr& cluster : all_) std::ranges::move(cluster->masters(), std::back_inserter(addresses));
  return addresses;
}

Clusters::Location Clusters::locate(std::string_view address) const {
  for (const ClusterPtr& cluster : all_) {
    for (const auto& [name, broker] : cluster->discovery->brokers()) {
      if (std::ranges::any_of(broker.broker_addrs, [&](const auto& entry) { return entry.second == address; }))
        return {cluster->name, name};
    }
  }
  return {};
}

std::optional<std::set<std::string_view>> Clusters::all_addresses() const {
  std::set<std::string_view> addresses;
  for (const ClusterPtr& cluster : all_) {
    if (cluster->discovery->state() != DiscoveryState::live) return std::nullopt;
    for (const auto& [name, broker] : cluster->discovery->brokers()) {
      for (const auto& [id, address] : broker.broker_addrs) addresses.insert(address);
    }
  }
  return addresses;
}

bool Clusters::any_broker_of(std::string_view topic, const BrokerPredicate& predicate) const {
  for (const ClusterPtr& cluster : all_) {
    for (const auto& [name, broker] : cluster->discovery->brokers()) {
      if (predicate(*cluster, broker) && cluster->discovery->has_cached_route(topic, name)) return true;
    }
  }
  return false;
}

void Clusters::refresh(Discovery::Done done) {
  struct Countdown {
    std::size_t remaining;
    Discovery::Done done;
  };
  const auto count_down = [state = std::make_shared<Countdown>(all_.size() + 1, std::move(done))] {
    if (--state->remaining == 0) state->done();
  };
  for (const ClusterPtr& cluster : all_) cluster->discovery->refresh(count_down);
  count_down();
}

void Clusters::wait_for_broker(std::string broker, bool reads, Discovery::Done done) {
  const auto position =
      waiters_.insert(waiters_.end(), std::make_shared<Waiter>(std::move(broker), reads, std::move(done)));
  refresh([this, position, waiter = *position] {
    if (!waiter->done) return;  // updated() has already removed it.
    waiters_.erase(position);
    std::exchange(waiter->done, nullptr)();
  });
}

void Clusters::warn_of_hidden_brokers() {
  const auto logged = std::exchange(hidden_, {});
  if (all_.size() == 1) return;
  for (const ClusterPtr& cluster : all_) {
    for (const auto& [name, broker] : cluster->discovery->brokers()) {
      const Cluster* first = owner(name);
      if (first == nullptr || first == cluster.get()) continue;
      if (logged.contains(*hidden_.emplace(cluster->name, name).first)) continue;
      spdlog::warn("proxy: broker {:?} of cluster {} is hidden, because cluster {} uses its name; rename one of them",
                   name, cluster->name, first->name);
    }
  }
}

void Clusters::updated(Cluster& cluster) {
  update_labels(cluster);
  note_outages(cluster);
  note_lost_masters(cluster);
  if (all_.size() > 1) keep_owners();
  warn_of_hidden_brokers();
  on_update_();
  std::vector<Discovery::Done> ready;
  waiters_.remove_if([&](const auto& waiter) {
    if (address(waiter->broker, waiter->reads) == nullptr) return false;
    ready.push_back(std::exchange(waiter->done, nullptr));
    return true;
  });
  for (Discovery::Done& done : ready) done();
}

}  // namespace gantry::proxy

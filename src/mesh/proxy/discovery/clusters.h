// The clusters behind the proxy, and broker lookups across all of them. Returned pointers and views are valid until
// the event loop runs again.
#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proxy/discovery/discovery.h"

namespace gantry::proxy {

struct Cluster {
  Cluster(std::string cluster_name, std::shared_ptr<Discovery> source)
      : name(std::move(cluster_name)), discovery(std::move(source)) {}

  // The labels that route subsets match: broker, cluster and zone.
  routing::Labels labels_of(std::string_view broker) const;
  std::vector<std::string> masters() const;  // Their addresses.

  std::string name;  // As used in routes.
  std::shared_ptr<Discovery> discovery;
  std::map<std::string, routing::Labels, std::less<>> labels;  // By broker. Clusters keeps them current.
  // By broker: when it was first listed without its master, or max() while it has one. Clusters keeps it current.
  std::map<std::string, std::chrono::steady_clock::time_point, std::less<>> had_master_until;
  struct Outage {
    std::chrono::steady_clock::time_point ends_at;  // When it is forgotten.
    bool has_returned = false;
  };
  std::map<std::string, Outage, std::less<>> outages;  // By broker. See Clusters::is_restarting().
};
// A lookup in flight holds one, because a configuration reload can remove the cluster.
using ClusterPtr = std::shared_ptr<Cluster>;

// The master's address. Without a master, the first slave's if the request only reads or the slave acts as master.
const std::string* broker_address(const wire::BrokerData& broker, bool reads);

// The error text for a broker without an address.
std::string no_such_broker(std::string_view name);

class Clusters {
 public:
  // `on_update` runs whenever a cluster's brokers may have changed.
  explicit Clusters(std::function<void()> on_update) : on_update_(std::move(on_update)) {}
  ~Clusters() { stop(); }

  // Replaces the list, starting the added clusters and stopping the removed ones.
  void use(std::vector<ClusterPtr> clusters);
  void use_tls(std::shared_ptr<net::TlsContext> tls);
  void stop() { use({}); }

  const std::vector<ClusterPtr>& all() const { return all_; }
  OnDemandTopics* on_demand() const { return on_demand_; }
  bool any_pending() const;
  bool has_missing_brokers() const;

  Result<void> check_broker_names() const;  // See routing/broker_names.h.

  // The cluster that has had a broker of this name the longest, or else the first that has one. Null if there is none,
  // or if an earlier cluster is still pending.
  const Cluster* owner(std::string_view broker) const;
  const std::string* address(std::string_view broker, bool reads) const;  // See broker_address().
  const std::string* master(std::string_view broker) const;               // Never an acting master.
  std::vector<std::string> masters() const;
  bool has_slaves(std::string_view broker) const;
  bool had_master_within(std::string_view broker, std::chrono::seconds period) const;
  // Whether the broker has lost its master in the last ten minutes, or has had one again for less than a minute. A route
  // that lacks such a broker says nothing about where its topic belongs.
  bool is_restarting(std::string_view broker) const;
  struct Location {
    std::string cluster, broker;  // Empty for an unknown address.
  };
  Location locate(std::string_view address) const;
  // Includes slaves. Unknown unless every cluster is live.
  std::optional<std::set<std::string_view>> all_addresses() const;
  // Whether any broker in the topic's cached routes satisfies the predicate.
  using BrokerPredicate = std::function<bool(const Cluster&, const wire::BrokerData&)>;
  bool any_broker_of(std::string_view topic, const BrokerPredicate& predicate) const;

  // Refreshes every cluster, then calls `done`.
  void refresh(Discovery::Done done);
  // Like refresh(), but finishes as soon as the broker has an address. Callers resume in call order.
  void wait_for_broker(std::string broker, bool reads, Discovery::Done done);

 private:
  struct Waiter {
    std::string broker;
    bool reads;
    Discovery::Done done;  // Null once called.
  };
  const wire::BrokerData* find(std::string_view broker) const;
  const Cluster* owner_of_retained(const Cluster& former, std::string_view broker) const;
  void updated(Cluster& cluster);
  void keep_owners();
  void warn_of_hidden_brokers();

  const std::function<void()> on_update_;
  std::shared_ptr<net::TlsContext> tls_;
  std::vector<ClusterPtr> all_;
  OnDemandTopics* on_demand_ = nullptr;
  std::map<std::string, const Cluster*, std::less<>> owners_;  // By broker. Empty with a single cluster.
  std::list<std::shared_ptr<Waiter>> waiters_;
  std::set<std::pair<std::string, std::string>> hidden_;  // The clusters and brokers that were logged.
};

}  // namespace gantry::proxy

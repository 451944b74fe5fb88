// The encoded resources, and who watches each. The publisher writes them, and ADS sessions read them.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include "base/error.h"
#include "xds/resources.h"

namespace gantry::xds_server {

template <class T>
struct PerType {
  std::array<T, xds::kTypes.size()> values{};

  T& operator[](xds::Type type) { return values[static_cast<std::size_t>(type)]; }
  const T& operator[](xds::Type type) const { return values[static_cast<std::size_t>(type)]; }
};

struct Resource {
  std::string bytes;
  std::string version;   // a hash of the bytes; empty if the resource does not exist
  bool pending = false;  // the name servers are being queried, so subscribers must wait

  bool exists() const { return !version.empty(); }
};

class Watcher {
 public:
  virtual ~Watcher() = default;
  // Must not call the cache.
  virtual void on_resource_changed(xds::Type type, const std::string& name) = 0;
};

// A subscription beyond these limits fails with resource_exhausted.
struct CacheLimits {
  std::size_t names_max = 250'000;            // per type
  std::size_t subscriptions_max = 2'000'000;  // of all streams
};

// Not thread-safe.
class ResourceCache {
 public:
  explicit ResourceCache(CacheLimits limits = {}) : limits_(limits) {}

  std::function<void(const std::string& topic)> on_topic_subscribed;  // for every subscription, even a repeated one
  std::function<void(const std::string& topic)> on_topic_unused;      // its last subscriber has left
  std::function<void()> on_brokers_requested;  // A subscriber to the list of all brokers has subscribed again.

  // Valid until the next change. An unknown name gives a resource that does not exist.
  const Resource& get(xds::Type type, const std::string& name) const;
  void set(xds::Type type, const std::string& name, std::string bytes);
  void remove(xds::Type type, const std::string& name);
  void set_pending(xds::Type type, const std::string& name);  // until the next set() or remove()

  Result<void> watch(xds::Type type, const std::string& name, Watcher& watcher);
  void unwatch(xds::Type type, const std::string& name, Watcher& watcher);

  // The clusters that a wildcard subscription covers.
  const std::set<std::string>& wildcard_clusters() const { return wildcard_clusters_; }
  void set_wildcard_clusters(std::set<std::string> names);
  void watch_wildcard(Watcher& watcher) { wildcard_watchers_.insert(&watcher); }
  void unwatch_wildcard(Watcher& watcher) { wildcard_watchers_.erase(&watcher); }

  // Whether the brokers have been published. Until then, no cluster is known to be missing.
  bool is_warm() const { return !wildcard_clusters_.empty(); }
  std::size_t subscriptions() const { return subscriptions_; }

 private:
  struct Entry {
    Resource resource;
    std::unordered_set<Watcher*> watchers;
  };
  void notify(xds::Type type, const std::string& name, const Entry& entry) const;

  CacheLimits limits_;
  PerType<std::unordered_map<std::string, Entry>> entries_;
  std::set<std::string> wildcard_clusters_;
  std::unordered_set<Watcher*> wildcard_watchers_;
  std::size_t subscriptions_ = 0;
};

}  // namespace gantry::xds_server

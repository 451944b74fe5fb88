#include "xds_server/resource_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "xds/codec.h"

namespace gantry::xds_server {

using xds::Type;

const Resource& ResourceCache::get(Type type, const std::string& name) const {
  static const Resource kMissing;
  const auto found = entries_[type].find(name);
  return found == entries_[type].end() ? kMissing : found->second.resource;
}

void ResourceCache::notify(Type type, const std::string& name, const Entry& entry) const {
  for (Watcher* watcher : entry.watchers) watcher->on_resource_changed(type, name);
  if (type != Type::cluster || !wildcard_clusters_.contains(name)) return;
  for (Watcher* watcher : wildcard_watchers_) watcher->on_resource_changed(type, name);
}

void ResourceCache::set(Type type, const std::string& name, std::string bytes) {
  Entry& entry = entries_[type][name];
  if (!entry.resource.pending && entry.resource.bytes == bytes) return;
  std::string version = xds::content_hash(bytes);
  entry.resource = {std::move(bytes), std::move(version), false};
  notify(type, name, entry);
}

void ResourceCache::remove(Type type, const std::string& name) {
  const auto found = entries_[type].find(name);
  if (found == entries_[type].end()) return;
  const Resource before = std::exchange(found->second.resource, {});
  if (before.pending || before.exists()) notify(type, name, found->second);
  if (found->second.watchers.empty()) entries_[type].erase(found);
}

void ResourceCache::set_pending(Type type, const std::string& name) { entries_[type][name].resource.pending = true; }

Result<void> ResourceCache::watch(Type type, const std::string& name, Watcher& watcher) {
  auto& entries = entries_[type];
  if (entries.size() >= limits_.names_max && !entries.contains(name))
    return fail(Errc::resource_exhausted, "this replica serves at most {} {} names: add replicas", limits_.names_max,
                to_string(type));
  if (subscriptions_ >= limits_.subscriptions_max)
    return fail(Errc::resource_exhausted, "this replica serves at most {} subscriptions: add replicas",
                limits_.subscriptions_max);
  const bool is_new = entries[name].watchers.insert(&watcher).second;
  if (is_new) ++subscriptions_;
  if (!is_new && type == Type::endpoints && name == xds::kAllBrokersCluster && on_brokers_requested)
    on_brokers_requested();
  if (type == Type::route && on_topic_subscribed) on_topic_subscribed(name);
  return {};
}

void ResourceCache::unwatch(Type type, const std::string& name, Watcher& watcher) {
  const auto found = entries_[type].find(name);
  if (found == entries_[type].end() || found->second.watchers.erase(&watcher) == 0) return;
  --subscriptions_;
  const Entry& entry = found->second;
  if (!entry.watchers.empty()) return;
  if (!entry.resource.exists() && !entry.resource.pending) entries_[type].erase(found);
  if (type == Type::route && on_topic_unused) on_topic_unused(name);
}

void ResourceCache::set_wildcard_clusters(std::set<std::string> names) {
  const bool was_warm = is_warm();
  std::vector<std::string> changed;
  std::ranges::set_symmetric_difference(wildcard_clusters_, names, std::back_inserter(changed));
  wildcard_clusters_ = std::move(names);
  for (Watcher* watcher : wildcard_watchers_) {
    for (const std::string& name : changed) watcher->on_resource_changed(Type::cluster, name);
  }
  if (was_warm) return;
  for (const Type type : {Type::cluster, Type::endpoints}) {
    for (const auto& [name, entry] : entries_[type]) notify(type, name, entry);
  }
}

}  // namespace gantry::xds_server

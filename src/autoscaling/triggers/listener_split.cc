#include "triggers/listener_split.h"

#include <algorithm>

namespace gantry::triggers {

std::vector<ListenerSplit::Part> ListenerSplit::split(const FlowSampler::Readings& readings,
                                                      std::int32_t consumers_per_replica,
                                                      std::optional<std::int32_t> replicas) {
  if (!std::ranges::all_of(readings, [](const auto& one) { return one.has_value(); })) return {};
  if (std::ranges::all_of(readings, [](const auto& one) { return one->listener || one->background; })) {
    listeners_.clear();
    for (const auto& reading : readings) {
      if (!reading->background) listeners_[reading->topic] = *reading->listener;
    }
  }
  std::map<std::int32_t, std::vector<const lag::LagReading*>> by_listener;
  for (const auto& reading : readings) {
    if (reading->background) continue;
    const auto found = listeners_.find(reading->topic);
    if (found == listeners_.end()) return {};
    by_listener[found->second.number].push_back(&*reading);
  }
  if (by_listener.size() < 2) return {};

  // Every pod has at least one member of each listener.
  const auto members = static_cast<std::int32_t>(readings.front()->consumers.value_or(0));
  const std::int32_t in_pod = std::max(consumers_per_replica, static_cast<std::int32_t>(by_listener.size()));
  const std::int32_t counted = (members + in_pod - 1) / in_pod;
  // Then a release that gave a listener fewer members shows too.
  const bool is_exact = readings.front()->idle_consumers == 0 && members == replicas.value_or(counted) * in_pod;
  std::vector<Part> parts;
  for (const auto& [number, topics] : by_listener) {
    const std::string& name = topics.front()->topic;
    const std::int32_t working = listeners_.at(name).members;
    // Members without a partition belong to no known listener, so the largest count so far is the nearest.
    std::int32_t& per_replica = per_replica_.try_emplace(name, 1).first->second;
    if (topics.front()->listener)
      per_replica = std::max(is_exact ? 1 : per_replica, working / std::max({1, counted, replicas.value_or(0)}));
    Part& part = parts.emplace_back(name, per_replica);
    for (const lag::LagReading* topic : topics) {
      lag::LagReading& reading = *part.readings.emplace_back(*topic);
      reading.busy_share.reset();  // It is the mean of all listeners.
      if (!reading.consumers) continue;
      reading.consumers = std::min(counted, replicas.value_or(counted)) * per_replica;
      reading.idle_consumers = std::max<std::int64_t>(0, *reading.consumers - working);
    }
  }
  return parts;
}

}  // namespace gantry::triggers

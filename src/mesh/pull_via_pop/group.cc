#include "pull_via_pop/group.h"

#include <algorithm>
#include <ranges>

namespace gantry::pull_via_pop {

std::shared_ptr<PopGate> Group::gate(const wire::MessageQueue& queue, bool is_orderly, std::int64_t now_ms) {
  const std::tuple key{queue.topic, queue.broker_name, is_orderly};
  if (auto shared = gates_[key].lock()) return shared;
  std::erase_if(gates_, [](const auto& entry) { return entry.second.expired(); });
  // The unconverted consumers stopped before the first converted one started.
  quiet_at_ms_ = quiet_at_ms_.value_or(now_ms + PopGate::kLongPollMs);
  auto gate =
      std::make_shared<PopGate>(PopGate::Target{name(), queue.topic, queue.broker_name, is_orderly}, *quiet_at_ms_);
  gates_[key] = gate;
  return gate;
}

bool Group::admit_plain_pull(std::string_view topic, std::string_view broker, std::int64_t now_ms) {
  for (const auto& weak : gates_ | std::views::values) {
    const auto gate = weak.lock();
    if (!gate || !gate->is_rocksdb() || gate->target().topic != topic) continue;
    if (broker.empty() || gate->target().broker == broker) return false;
  }
  if (quiet_at_ms_) quiet_at_ms_ = now_ms + PopGate::kLongPollMs;
  return true;
}

void Group::detach(const Leases& leases) {
  consumers_.erase(&leases);
  totals_.renewals += leases.renewals();
  totals_.releases += leases.releases();
}

void Group::on_popped(std::size_t messages, std::size_t redeliveries) {
  totals_.popped += messages;
  totals_.redeliveries += redeliveries;
}

void Group::on_refusal(std::string reason, bool is_first_of_consumer) {
  totals_.last_refusal = std::move(reason);
  if (is_first_of_consumer) ++totals_.refused_consumers;
}

bool Group::add_warning(const std::string& text) {
  std::vector<std::string>& warnings = totals_.warnings;
  if (std::ranges::find(warnings, text) != warnings.end()) return false;
  if (warnings.size() >= kWarningsMax) warnings.erase(warnings.begin());
  warnings.push_back(text);
  return true;
}

bool Group::add_objection(const std::shared_ptr<const Objection>& objection) {
  std::erase_if(objections_, [](const auto& one) { return one.expired(); });
  const bool is_new =
      std::ranges::none_of(objections_, [&](const auto& one) { return one.lock()->reason == objection->reason; });
  objections_.push_back(objection);
  return is_new;
}

void Group::remember_consumer(const std::string& client_id, const std::shared_ptr<const ConsumerFacts>& facts) {
  std::erase_if(facts_, [](const auto& entry) { return entry.second.expired(); });
  if (!client_id.empty()) facts_[client_id] = facts;
}

std::shared_ptr<const ConsumerFacts> Group::find_consumer(const std::string& client_id) const {
  const auto found = facts_.find(client_id);
  return found == facts_.end() ? nullptr : found->second.lock();
}

GroupStats Group::stats(std::int64_t now_ms) const {
  GroupStats stats = totals_;
  stats.consumers = consumers_.size();
  for (const auto& weak : objections_) {
    const auto objection = weak.lock();
    if (objection && stats.objections.insert(objection->reason).second) stats.warnings.push_back(objection->text());
  }
  for (const auto& [leases, paused_queues] : consumers_) {
    stats.paused_queues += paused_queues;
    stats.held_messages += leases->size();
    stats.renewals += leases->renewals();
    stats.releases += leases->releases();
    if (const auto since_ms = leases->oldest_ms())
      stats.oldest_held_ms = std::max(stats.oldest_held_ms.value_or(0), now_ms - *since_ms);
  }
  return stats;
}

std::shared_ptr<Group> Groups::at(const std::string& name) {
  if (groups_.size() >= kGroupsMax && !groups_.contains(name)) return std::make_shared<Group>(name);
  std::shared_ptr<Group>& group = groups_[name];
  if (!group) group = std::make_shared<Group>(name);
  return group;
}

Group* Groups::find(const std::string& name) const {
  const auto found = groups_.find(name);
  return found == groups_.end() ? nullptr : found->second.get();
}

std::vector<GroupStats> Groups::stats(std::int64_t now_ms) const {
  std::vector<GroupStats> all;
  all.reserve(groups_.size());
  for (const auto& group : groups_ | std::views::values) all.push_back(group->stats(now_ms));
  return all;
}

}  // namespace gantry::pull_via_pop

#include "controller/elections/replica_survey.h"

#include <algorithm>
#include <utility>

#include "controller/elections/broker_identity.h"

namespace gantry::controller {

struct ReplicaSurvey::Visit {
  std::string set;
  std::vector<std::pair<std::int64_t, std::string>> slaves;  // Yet to be read.
  Reading reading;
  BrokerCall call{};
  MetadataPtr master{};
  bool has_read_all = false;  // The set has slaves, and each of them responded.
};

void ReplicaSurvey::tick() {
  if (!replica_.judges()) {
    visits_.clear();
    readings_.clear();
    return;
  }
  if (visits_.size() >= kSetsAtOnce || replica_.now() < due_) return;
  const auto& sets = replica_.state().sets();
  const auto next = sets.upper_bound(last_set_);
  if (next == sets.end()) {
    if (!visits_.empty()) return;
    last_set_.clear();
    due_ = replica_.now() + kPassPauseMs;
    std::erase_if(readings_, [&](const auto& entry) { return replica_.state().find(entry.first) == nullptr; });
    return;
  }
  const replication::ReplicaSet& set = next->second;
  last_set_ = set.broker_name;
  const bool has_slaves = set.sync_state_set.size() > 1;
  if (!set.master_id || (!has_slaves && !readings_.contains(last_set_))) return;

  const auto owner = visits_[last_set_] =
      std::make_shared<Visit>(Visit{.set = last_set_, .reading = {*set.master_id}, .has_read_all = has_slaves});
  Visit& visit = *owner;
  visit.call = while_alive(members_only(call_, replica_, set.broker_name), owner);
  for (const std::int64_t id : set.sync_state_set) {
    if (id != set.master_id) visit.slaves.emplace_back(id, set.address_of(id));
  }
  read_metadata(visit.call, std::string(set.master_address()), kDefinitionRequests,
                [this, &visit](const Result<MetadataPtr>& master) {
                  if (!master) return end_visit(visit);  // The last reading stays.
                  visit.master = *master;
                  read_next_slave(visit);
                });
}

void ReplicaSurvey::read_next_slave(Visit& visit) {
  if (visit.slaves.empty()) {
    record(visit);
    return end_visit(visit);
  }
  read_metadata(visit.call, visit.slaves.back().second, kDefinitionRequests,
                [this, &visit](const Result<MetadataPtr>& slave) {
                  const std::int64_t id = visit.slaves.back().first;
                  visit.slaves.pop_back();
                  const auto earlier = readings_.find(visit.set);
                  const Slave* before = earlier != readings_.end() && earlier->second.slaves.contains(id)
                                            ? &earlier->second.slaves.at(id)
                                            : nullptr;
                  visit.has_read_all &= slave.has_value();
                  if (!slave) return read_next_slave(visit);
                  for (const MetadataKey& key : missing_definitions(*visit.master, **slave)) {
                    Slave& now = visit.reading.slaves[id];
                    now.missing.entries[key] = visit.master->entries.at(key);
                    if (before != nullptr && before->missing.entries.contains(key)) now.lasting.insert(key);
                  }
                  read_next_slave(visit);
                });
}

void ReplicaSurvey::record(Visit& visit) {
  Reading& reading = visit.reading;
  const auto earlier = readings_.find(visit.set);
  const bool was_distrusted = earlier != readings_.end() && earlier->second.definitions;
  if (was_distrusted && visit.has_read_all && reading.slaves.empty())
    reading.complete_readings = earlier->second.complete_readings + 1;
  const bool keeps_lacking =
      std::ranges::any_of(reading.slaves, [](const auto& slave) { return !slave.second.lasting.empty(); });
  if (keeps_lacking || (was_distrusted && reading.complete_readings < kCompleteReadings))
    reading.definitions = visit.master;

  if (reading.slaves.empty() && !reading.definitions) {
    readings_.erase(visit.set);
  } else if (readings_.size() < kSetsMax || earlier != readings_.end()) {
    readings_[visit.set] = std::move(reading);
  }
}

void ReplicaSurvey::end_visit(const Visit& visit) { visits_.erase(visits_.find(visit.set)); }

std::vector<ReplicaSurvey::Lack> ReplicaSurvey::lacks(const replication::ReplicaSet& set) const {
  std::vector<Lack> all;
  const auto found = readings_.find(set.broker_name);
  if (found == readings_.end() || found->second.master_id != set.master_id) return all;
  for (const auto& [id, slave] : found->second.slaves) {
    if (!slave.lasting.empty()) all.push_back({id, slave.lasting});
  }
  return all;
}

MetadataPtr ReplicaSurvey::inheritance(const replication::ReplicaSet& set) const {
  const auto found = readings_.find(set.broker_name);
  if (found == readings_.end() || !set.master_id) return nullptr;
  if (found->second.definitions) return found->second.definitions;
  if (found->second.master_id != set.previous_master_id) return nullptr;
  const auto slave = found->second.slaves.find(*set.master_id);
  return slave == found->second.slaves.end() ? nullptr : std::make_shared<const BrokerMetadata>(slave->second.missing);
}

}  // namespace gantry::controller

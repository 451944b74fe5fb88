#include "rocketmq/report_turns.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "base/sweep.h"

namespace gantry::rocketmq {

void ReportTurns::add(Id id, const Target& target) {
  Queued request{id, {}, target.process, target.retry, target.due_at};
  for (const std::string& address : target.brokers) {
    sweep_before_insert(brokers_, address, [](const Broker& old) { return old.queued == 0; });
    request.brokers.push_back(brokers_.try_emplace(address).first);
    ++request.brokers.back()->second.queued;
  }
  const auto [named, is_new] = groups_.try_emplace(target.group);
  if (is_new) named->second = rotation_.insert(rotation_.end(), Group{target.group, {}, target.is_urgent});
  std::list<Queued>& queue = named->second->queue;
  const auto is_earlier = [&](const Queued& other) { return other.due_at <= target.due_at; };
  const auto place = std::find_if(queue.rbegin(), queue.rend(), is_earlier).base();
  places_[id] = {named->second, queue.insert(place, std::move(request))};
}

bool ReportTurns::remove(Id id) {
  const auto place = places_.extract(id);
  if (place.empty()) return false;
  const auto [group, request] = place.mapped();
  for (const auto& broker : request->brokers) --broker->second.queued;
  group->queue.erase(request);
  if (group->queue.empty()) {
    groups_.erase(group->name);
    rotation_.erase(group);
  }
  return true;
}

std::optional<ReportTurns::Turn> ReportTurns::admit(Queued& request, ReportGate& gate, ReportGate::Time now,
                                                    std::set<std::string_view>& busy_processes) {
  const auto is_full = [](const auto& broker) { return broker->second.is_full; };
  if (std::ranges::all_of(request.brokers, is_full) || busy_processes.contains(request.process)) return std::nullopt;
  std::ranges::sort(request.brokers, {}, [](const auto& broker) { return broker->second.round_trip; });
  for (const auto& broker : request.brokers) {
    if (is_full(broker)) continue;
    switch (gate.admit(broker->first, request.process, now, request.retry, this)) {
      case ReportGate::Admission::granted: return Turn{request.id, broker->first};
      case ReportGate::Admission::suspended: return Turn{request.id, std::nullopt};
      case ReportGate::Admission::process_busy: busy_processes.insert(request.process); return std::nullopt;
      case ReportGate::Admission::broker_busy: broker->second.is_full = true; break;
      case ReportGate::Admission::reserved: break;
    }
  }
  return std::nullopt;
}

std::optional<ReportTurns::Turn> ReportTurns::next(ReportGate& gate, ReportGate::Time now) {
  for (auto& entry : brokers_) entry.second.is_full = false;
  std::erase_if(last_until_, [now](const auto& entry) { return entry.second <= now; });
  // Every second turn is for the oldest report, so a large group's members are refreshed about as often as others.
  const auto due_at = [&](const Group& group) {
    return rank_of(group, now) == Rank::urgent ? group.queue.front().due_at : ReportGate::Time::max();
  };
  if (turns_ % 2 == 0 && !rotation_.empty())
    rotation_.splice(rotation_.begin(), rotation_, std::ranges::min_element(rotation_, {}, due_at));
  std::array ranks{Rank::urgent, Rank::early, Rank::ordinary};
  if (turns_ % 4 == 3) ranks = {Rank::ordinary, Rank::urgent, Rank::early};
  std::optional<Turn> turn;
  for (const Rank rank : ranks) {
    if (!turn) turn = next_among(rank, gate, now);
  }
  if (!turn && !last_until_.empty()) turn = next_among(Rank::timed_out, gate, now);
  if (turn) ++turns_;
  return turn;
}

ReportTurns::Rank ReportTurns::rank_of(const Group& group, ReportGate::Time now) const {
  if (last_until_.contains(group.name)) return Rank::timed_out;
  if (!group.is_urgent) return Rank::ordinary;
  return group.queue.front().due_at <= now ? Rank::urgent : Rank::early;
}

std::optional<ReportTurns::Turn> ReportTurns::next_among(Rank rank, ReportGate& gate, ReportGate::Time now) {
  constexpr int kTriedMax = 32;  // Of one group. It bounds the search while one process has many members.
  const auto may_send = [](const auto& entry) { return entry.second.queued > 0 && !entry.second.is_full; };
  std::set<std::string_view> busy_processes;
  for (auto group = rotation_.begin(); group != rotation_.end() && std::ranges::any_of(brokers_, may_send); ++group) {
    if (rank_of(*group, now) != rank) continue;
    int tried = 0;
    for (Queued& request : group->queue) {
      if (++tried > kTriedMax) break;
      auto turn = admit(request, gate, now, busy_processes);
      if (!turn) continue;
      if (turn->broker) rotation_.splice(rotation_.end(), rotation_, group);
      remove(turn->id);
      return turn;
    }
  }
  return std::nullopt;
}

void ReportTurns::on_timeout(const std::string& group, ReportGate::Time now) {
  last_until_[group] = now + std::chrono::seconds(30);
}

void ReportTurns::on_response(const std::string& broker, ReportGate::Time::duration round_trip) {
  if (const auto found = brokers_.find(broker); found != brokers_.end()) found->second.round_trip = round_trip;
}

}  // namespace gantry::rocketmq

#include "backlog/drained_brokers.h"

#include <algorithm>

#include "base/sweep.h"

namespace gantry::lag {
namespace {

bool has_backlog_at(const std::string& broker, const PairFacts& facts, const LagReading& reading) {
  const auto waits = [&](const QueueReading& queue) { return queue.broker == broker && queue.lag != queue.nominal; };
  const auto is_held = [&](const auto& entry) { return entry.first.broker_name == broker; };
  return std::ranges::any_of(reading.queues, waits) || (facts.held && std::ranges::any_of(facts.held->queues, is_held));
}

}  // namespace

std::set<std::string> DrainedBrokers::recall(const PairFacts& facts, std::int64_t now_ms) const {
  if (pairs_.empty()) return {};
  const auto pair = pairs_.find(key_of(facts));
  if (pair == pairs_.end() || now_ms - pair->second.read_at_ms > kKeptForMs) return {};
  return pair->second.brokers;
}

void DrainedBrokers::leave_out(PairFacts& facts, std::int64_t now_ms) const {
  const std::set<std::string> drained = recall(facts, now_ms);
  const auto is_gone = [&](const FactsAtBroker& broker) {
    return broker.lacks_master() && broker.inflow != Inflow::open && drained.contains(broker.name);
  };
  if (std::ranges::all_of(facts.brokers, is_gone)) return;
  for (const FactsAtBroker& broker : facts.brokers) {
    if (is_gone(broker)) facts.drained.push_back(broker.name);
  }
  std::erase_if(facts.brokers, is_gone);
}

void DrainedBrokers::learn(const PairFacts& facts, const LagReading& reading, std::int64_t now_ms) {
  std::set<std::string> drained = recall(facts, now_ms);
  drained.insert(facts.without_topic.begin(), facts.without_topic.end());
  const bool knows_held = std::ranges::all_of(reading.gaps, &Gap::is_outage);
  for (const FactsAtBroker& broker : facts.brokers) {
    if (broker.inflow == Inflow::open || has_backlog_at(broker.name, facts, reading)) {
      drained.erase(broker.name);
    } else if (broker.inflow == Inflow::closed && !broker.lacks_master() && !broker.is_disputed && knows_held) {
      drained.insert(broker.name);
    }
  }
  if (drained.empty()) {
    if (!pairs_.empty()) pairs_.erase(key_of(facts));
    return;
  }
  const Key key = key_of(facts);
  sweep_before_insert(pairs_, key, [&](const Pair& old) { return now_ms - old.read_at_ms > kKeptForMs; });
  pairs_[key] = {std::move(drained), now_ms};
}

}  // namespace gantry::lag

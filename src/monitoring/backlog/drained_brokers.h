// Remembers which brokers had nothing left for a group, so that stopping one of them does not make the lag a lower
// bound. A broker is drained if its master was last seen read-only and fully consumed, or without the topic. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

#include "backlog/pair_facts.h"

namespace gantry::lag {

class DrainedBrokers {
 public:
  static constexpr std::int64_t kKeptForMs = 3'600'000;  // After the pair's last reading.

  // Moves the drained brokers that have no master now from `facts.brokers` to `facts.drained`. If no other broker would
  // be left, the topic itself is missing, and nothing moves.
  void leave_out(PairFacts& facts, std::int64_t now_ms) const;

  // `reading` was combined from `facts`. A broker about which they prove nothing keeps its last state.
  void learn(const PairFacts& facts, const LagReading& reading, std::int64_t now_ms);

 private:
  // The policy and the filter decide what is left to consume.
  using Key = std::tuple<std::string, std::string, OffsetResetPolicy, std::optional<MessageFilter>>;
  struct Pair {
    std::set<std::string> brokers;
    std::int64_t read_at_ms = 0;
  };

  static Key key_of(const PairFacts& facts) { return {facts.topic, facts.group, facts.policy, facts.given_filter}; }
  std::set<std::string> recall(const PairFacts& facts, std::int64_t now_ms) const;

  std::map<Key, Pair> pairs_;  // Only those with a drained broker.
};

}  // namespace gantry::lag

// The brokers of a set as the leader sees them before an election, from their heartbeats and its own probes. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "controller/elections/broker_settings.h"
#include "controller/heartbeats/confirm_offsets.h"
#include "replication/facts.h"

namespace gantry::controller {

// What the leader knows of one broker of a set.
struct Contender {
  replication::BrokerFacts facts;
  std::string address{};
  bool heard = false;    // It has given a sign of life since the master was lost.
  bool probing = false;  // The response to the leader's probe may still come.
  std::optional<BrokerProfile> profile{};
  bool receiving = false;  // Its log still grows, seconds after the master was last heard.
  bool measuring = false;  // Its first probe has not ended, so its offset may be a second old.
  bool learner = false;    // It has asyncLearner=true, and never joins the sync-state set as a slave.
  bool measured = false;   // It has told this round of probes the end of its log.
  ConfirmOffsets confirmed{};
  bool barred = false;  // It may not be elected, because its log is too short (short_logs.h).
  bool unfit = false;   // Consumers would miss messages on it (fitness.h).
};

using LogPosition = std::pair<std::int32_t, std::int64_t>;  // Epoch and offset.

inline LogPosition position_of(const Contender& broker) { return {broker.facts.epoch, broker.facts.max_offset}; }

inline LogPosition newest_position(std::span<const Contender> brokers) {
  LogPosition newest{-1, -1};
  for (const Contender& broker : brokers) {
    if (broker.facts.alive) newest = std::max(newest, position_of(broker));
  }
  return newest;
}

inline bool acts_as_master(const Contender& broker) {
  return broker.profile && broker.profile->settings && broker.profile->settings->acts_as_master;
}

std::vector<replication::BrokerFacts> facts_with_alive(std::span<const Contender> brokers,
                                                       const auto& counts_as_alive) {
  std::vector<replication::BrokerFacts> facts;
  facts.reserve(brokers.size());
  for (const Contender& broker : brokers) {
    facts.push_back(broker.facts);
    facts.back().alive = broker.facts.alive && counts_as_alive(broker);
    if (broker.facts.alive && !facts.back().alive) facts.back().priority = replication::BrokerFacts::kPassedOver;
  }
  return facts;
}

// One of `brokers` must have that ID.
inline const Contender& contender_of(std::span<const Contender> brokers, std::int64_t id) {
  return *std::ranges::find(brokers, id, [](const Contender& broker) { return broker.facts.broker_id; });
}

}  // namespace gantry::controller

// Which topics hold a group's retries, and what waits in them. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "backlog/pair_facts.h"

namespace gantry::lag {

struct RetryTopic {
  // %RETRY%GROUP_TOPIC, the first naming of POP, is also the classic retry topic of a group that is called GROUP_TOPIC.
  // A broker that creates it for POP gives GROUP an offset at once, so without one it is the other group's.
  enum class Kind { classic, pop_v1, pop_v2 };

  std::string name;
  Kind kind = Kind::classic;

  bool needs_commit() const { return kind == Kind::pop_v1; }  // To be the group's own.
  bool is_of_pop() const { return kind != Kind::classic; }
};

RetryTopic classic_retry_topic(std::string_view group);
std::array<RetryTopic, 3> retry_topics(std::string_view topic, std::string_view group);

struct RetryQueue {
  TopicQueue stored;
  std::optional<std::int64_t> committed;
};

// The messages that wait for the group. Empty if the topic is another group's.
std::optional<std::int64_t> pending_retries(const RetryTopic& topic, std::span<const RetryQueue> queues);

// Adds a retry topic that exists and is the group's own.
void add_retries(Retries& retries, const RetryTopic& topic, std::int64_t pending);

// For a broker at which the topic is read-only.
Inflow inflow_of(const Result<Retries>& retries);

}  // namespace gantry::lag

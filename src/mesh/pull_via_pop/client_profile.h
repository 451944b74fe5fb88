// What is known about a consumer's settings. A POP must state them, but a pull does not, so they come from heartbeats,
// lock requests and status reports (GET_CONSUMER_RUNNING_INFO).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "wire/bodies/consumer.h"
#include "wire/headers/pull.h"

namespace gantry::pull_via_pop {

struct Subscription {
  std::string type, expression;
  std::int64_t version = 0;
};

struct ClientProfile {
  void apply(const wire::ConsumerData& heartbeat);
  void apply(const wire::ConsumerRunningInfo& report);

  // Empty while the client's current filter is unknown. A POP with an older filter would skip messages for good.
  std::optional<Subscription> subscription_for(const wire::PullMessageRequestHeader& pull) const;
  // How many messages the client processes at once.
  std::int64_t concurrency() const;
  // The Go push consumer has. It is recognised without a report, which it cannot always give.
  bool has_handlers_per_topic() const { return commits_in_pulls && !is_lite && !reported_concurrency; }

  bool is_orderly = false;
  bool is_push = false;
  bool is_lite = false;
  bool commits_by_itself = false;  // A lite pull consumer without auto-commit.
  // Whether its reports give the exact lowest offset, highest offset and number of a queue's unfinished messages.
  bool reports_unfinished = false;
  bool commits_in_pulls = false;  // Other clients commit on a timer.
  std::optional<std::int64_t> reported_concurrency;
  std::int64_t reported_batch = 1;                    // Messages for each call of the listener.
  std::map<std::string, Subscription> subscriptions;  // By topic.
};

}  // namespace gantry::pull_via_pop

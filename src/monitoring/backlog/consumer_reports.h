// What RocketMQ consumers say about their own work, in response to GET_CONSUMER_RUNNING_INFO.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backlog/reading.h"

namespace gantry::lag {

struct ConsumerReport {
  // Means over the last minute.
  struct Topic {
    std::string name;
    double rate = 0;        // of handled messages, per second
    double handling_s = 0;  // for one call of the handler; 0: unknown
  };
  struct Queue {
    std::string topic;
    std::string broker;
    std::int32_t id = 0;
    std::int64_t unfinished = 0;          // fetched, and not finished
    std::optional<std::int64_t> fetched;  // the offset of the first message that it has not fetched
  };

  std::int64_t at_ms = 0;    // of the request, on the steady clock
  std::int32_t threads = 0;  // that call the handler; 0: unknown
  bool is_ordered = false;
  std::vector<Topic> topics{};
  std::vector<Queue> queues{};
  std::int32_t batch_max = 1;         // messages in one call of the handler
  std::int32_t pull_interval_ms = 0;  // the pause between two pulls of a queue
  std::int32_t pull_batch = 0;        // messages in one pull; 0: unknown
  std::uint64_t member = 0;           // a hash of its client ID
};

// The latest reports of a group's members. A member that has not reported is left out.
struct ConsumerReports {
  std::vector<std::shared_ptr<const ConsumerReport>> members;
  std::string denied;  // the broker's response if the user may not request them
};

// Whether the consumers report that they keep the order. Only one of them then works on a queue, also with POP.
inline bool keeps_order(const LagReading& reading) {
  return reading.reports && !reading.reports->members.empty() &&
         std::ranges::all_of(reading.reports->members, [](const auto& member) { return member->is_ordered; });
}

}  // namespace gantry::lag

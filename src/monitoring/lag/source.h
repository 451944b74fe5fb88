// Where lag comes from. One interface, so that what scales does not know which broker it looks at.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <set>
#include <string>

#include "base/error.h"
#include "backlog/arithmetic.h"
#include "backlog/reading.h"

namespace gantry::lag {

// What a reading is for, beside the lag of each queue. What is not asked for costs no request, and is empty without a
// reason.
struct LagNeeds {
  bool age = true;
  bool retry = true;
  bool dead_letter = true;
  bool consumers = true;  // how many, whether they pop, and what is in their hands
  bool delayed = false;   // messages that are held back until their delivery time: may cost reading them once
  bool own_share = false;  // of a filtered group: costs a sample of the newest messages
  bool reports = false;    // the consumers' own, which are requested in the background; needs `consumers`
  bool waits_for_reports = false;  // for a command: the reading includes those that it requests

  bool covers(const LagNeeds& other) const {
    return (age || !other.age) && (retry || !other.retry) && (dead_letter || !other.dead_letter) &&
           (consumers || !other.consumers) && (delayed || !other.delayed) && (own_share || !other.own_share) &&
           (reports || !other.reports) && (waits_for_reports || !other.waits_for_reports);
  }
  LagNeeds with(const LagNeeds& other) const {
    return {age || other.age, retry || other.retry, dead_letter || other.dead_letter, consumers || other.consumers,
            delayed || other.delayed, own_share || other.own_share, reports || other.reports,
            waits_for_reports || other.waits_for_reports};
  }
};

struct LagQuery {
  std::string topic;
  std::string group;
  OffsetResetPolicy policy = OffsetResetPolicy::earliest;
  LagNeeds needs{};
  std::optional<MessageFilter> filter{};     // See RocketmqLagConfig::for_triggers.
  std::set<std::string> expected_brokers{};  // The lag is unknown while one of them is missing.
  bool asks_consumers = true;                // False: no consumer is asked for its report.
  // Set by the reader: a reading that has no earlier reports waits for them until then.
  std::chrono::steady_clock::time_point reports_until = std::chrono::steady_clock::time_point::max();
};

class LagSource {
 public:
  virtual ~LagSource() = default;
  // A reading that is partly unknown is a value. An error means that nothing at all is known: the topic does not exist
  // (not_found), nobody answers (unavailable, timeout), or nobody may know (unauthenticated, permission_denied).
  virtual boost::asio::awaitable<Result<LagReading>> read(LagQuery query) = 0;
};

}  // namespace gantry::lag

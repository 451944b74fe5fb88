// Counts the messages that a POP group's consumers hold. An Apache broker commits the offset when it hands a message
// out, so they are missing from its lag. Each consumer is asked through a broker, with GET_CONSUMER_RUNNING_INFO:
// Gantry's proxy responds for gRPC and converted consumers, and Java's POP consumers respond themselves.
//
// Use it on the thread of the cluster's io_context; it must outlive its calls.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "backlog/reading.h"
#include "queueing/held_messages.h"
#include "rocketmq/cluster.h"

namespace gantry::lag {

struct Held {
  queueing::HeldMessages queues;  // Of one topic.
  std::int64_t counted = 0;       // Consumers that have stated their messages.
  std::int64_t uncounted = 0;     // Consumers that cannot.
  std::int64_t missing = 0;       // Consumers that did not respond in time, or were not asked.

  std::int64_t messages() const;
};

// Adds one broker's share to its queues, and returns its share of the retries. `guessed` messages go to the first queue.
// Without `is_complete`, the number in flight stays unknown.
std::int64_t add_held(const Held& held, std::int64_t guessed, bool is_complete, std::vector<QueueReading>& queues);

// What the missing consumers are taken to hold: as many as the others on average, and at least one each.
std::int64_t guess_missing(const Held& held);

class HeldReader {
 public:
  struct Broker {
    std::string name, address;
  };
  using Members = std::map<std::string, std::vector<Broker>>;  // For each member ID, the brokers that list it.

  explicit HeldReader(std::shared_ptr<rocketmq::Cluster> cluster) : cluster_(std::move(cluster)) {}

  boost::asio::awaitable<Held> read(std::string topic, std::string group, Members members, rocketmq::Deadline deadline);

 private:
  boost::asio::awaitable<bool> ask(std::string topic, std::string group, std::string member,
                                   std::vector<Broker> brokers, rocketmq::Deadline deadline, Held& held);

  std::shared_ptr<rocketmq::Cluster> cluster_;
  // By consumer or proxy. A request for an unresponsive one occupies one of a broker's 16 admin threads for 10 s.
  std::map<std::string, std::chrono::steady_clock::time_point> skipped_until_;
};

}  // namespace gantry::lag

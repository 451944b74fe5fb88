// Looks into a backlog where offsets alone do not give the answer: counts the messages that match a filter, and finds
// the age of the oldest. Tags are read from the queue's index (QUERY_CONSUME_QUEUE). SQL is evaluated by the broker, in
// pulls that commit nothing. Use it on the thread of its io_context; it must outlive its scans.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "backlog/broker_facts.h"
#include "backlog/filter.h"
#include "backlog/pair_facts.h"
#include "rocketmq/admin.h"

namespace gantry::lag {

// The cost of one reading of one broker. What is left unscanned is estimated, and the next reading continues there.
struct ScanLimits {
  std::size_t requests = 64;  // Of up to 1,024 messages each.
  std::chrono::milliseconds time{500};
  // A queue's scan pauses while this many matches are waiting. SQL matches cost more: the broker sends their bodies.
  std::size_t tag_matches = 1'024;
  std::size_t sql_matches = 128;
  // The least that each lagging queue gets. With one request, an estimate would miss one end of another tag's burst.
  std::size_t requests_per_queue = 4;
  // The sample of new messages: so many queues in turn, and so many messages of each.
  std::size_t sampled_queues = 8;
  std::int64_t sampled_messages = 256;
  std::chrono::seconds count_kept_for{45};  // While a queue's scans fail, its last count stands for this long.
};

struct ScanTarget {
  std::string address;
  std::string topic;
  std::string group;
  MessageFilter filter;

  auto operator<=>(const ScanTarget&) const = default;
};

class ArrivalSample;

class BacklogScanner {
 public:
  explicit BacklogScanner(boost::asio::io_context& io, ScanLimits limits = {}) : io_(io), limits_(limits) {}

  // `queues` are the unfiltered readings of one broker. Returns a result, by queue id, for each that has a backlog and
  // either a filter or a missing age. A failed request makes a result an estimate.
  boost::asio::awaitable<std::map<std::int32_t, ScannedBacklog>> scan(rocketmq::AdminQueries admin, ScanTarget target,
                                                                      std::vector<QueueReading> queues, bool with_age);

  // Samples the new messages of one broker's `queues`, whether or not they are consumed. Returns nothing if there are
  // some, and no request succeeded. `delivery_rate` is the group's, per second, or 0 if it is unknown.
  boost::asio::awaitable<std::optional<FilterShare>> sample(rocketmq::AdminQueries admin, ScanTarget target,
                                                            std::vector<QueueReading> queues, double delivery_rate);

 private:
  struct QueueState;
  class QueueScan;
  struct SampleState {
    std::map<std::int32_t, std::int64_t> ends;  // by queue id, at the previous sample
    std::map<std::int32_t, SampledTotals> totals;
    std::size_t turn = 0;
    bool index_lacks_tags = false;
    std::chrono::steady_clock::time_point used_at{}, sample_after{};
  };

  boost::asio::awaitable<void> find_matches(std::vector<QueueScan>& scans, std::size_t matches_max);
  // Returns the Unix time by the broker's clock, or by ours if the broker reports no age.
  boost::asio::awaitable<std::int64_t> read_ages(std::vector<QueueScan>& scans);
  boost::asio::awaitable<void> read_windows(rocketmq::AdminQueries admin, const ScanTarget& target,
                                            const std::vector<QueueReading>& queues, ArrivalSample& sample);
  void evict(std::chrono::steady_clock::time_point now);

  boost::asio::io_context& io_;
  ScanLimits limits_;
  std::map<std::pair<ScanTarget, std::int32_t>, std::shared_ptr<QueueState>> queues_;
  std::map<ScanTarget, SampleState> samples_;
  std::chrono::steady_clock::time_point evicted_at_{};
};

// Whether a scan can add to these facts: there is a filter, or a queue's age is missing. Brokers omit the age of queues
// that are only read, as they are while a topic shrinks.
bool needs_scan(const FactsByQueue& facts, const MessageFilter& filter, bool with_age);

}  // namespace gantry::lag

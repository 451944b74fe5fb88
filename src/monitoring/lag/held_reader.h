// Counts the messages that a POP group's consumers hold. An Apache broker commits the offset when it hands a message
// out, so they are missing from its lag. Each consumer is asked through a broker, with GET_CONSUMER_RUNNING_INFO:
// Gantry's proxy responds for gRPC and converted consumers, and Java's POP consumers respond themselves.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "backlog/held_by_pop.h"
#include "backlog/pair_facts.h"
#include "lag/deliveries.h"
#include "lag/latest_reports.h"

namespace gantry::lag {

struct HeldQuery {
  std::string topic;
  std::string group;
  // These two are of the brokers whose figures lack the held messages.
  std::vector<rocketmq::MemberList> lists{};
  Deliveries::Offsets offsets{};
  std::optional<double> own_share = 1;     // Of the topic's new messages. Empty if a filter's share is unknown.
  std::optional<ReportTime> offsets_at{};  // When the last of them had been read, if that was not just now.

  // Adds a broker for which lacks_held() is true.
  void add(const FactsAtBroker& broker, rocketmq::MemberList members);
};

// Use it on the thread of the cluster's io_context; it must outlive its calls.
class HeldReader {
 public:
  explicit HeldReader(std::shared_ptr<rocketmq::Cluster> cluster) : reports_(std::move(cluster)) {}

  // Call it after the offsets have been read.
  boost::asio::awaitable<Held> read(HeldQuery query, ReportWait wait);

 private:
  struct Pair {
    Deliveries deliveries;
    ReportTime read_at;
  };

  LatestReports reports_;
  std::map<std::pair<std::string, std::string>, Pair> pairs_;  // By topic and group.
};

}  // namespace gantry::lag

// Reads a few groups' offsets very often for a minute, in the background, to measure their members' speed. It needs no
// permission beyond that for the lag. Lives on the thread of its io_context; create it with std::make_shared.
#pragma once

#include <map>
#include <memory>

#include "net/scope.h"
#include "source_kafka/cluster_readings.h"

namespace gantry::source_kafka {

class CommitTiming : public std::enable_shared_from_this<CommitTiming> {
 public:
  static constexpr int kGroupsAtOnce = 4;  // in the whole process; others wait for a later reading
  static constexpr std::chrono::milliseconds kReadingInterval{100};
  static constexpr std::chrono::seconds kDuration{60};
  static constexpr std::chrono::minutes kRepeatAfter{10};  // A result counts for twice as long.
  static constexpr std::chrono::minutes kRetryAfter{1};    // a measurement that a rebalance or an error has ended

  using Speeds = std::map<std::string, double>;  // By topic: the records a second of a member that reads it.

  explicit CommitTiming(boost::asio::io_context& io) : scope_(io) {}

  // The last result for the query, of which `group` is the latest reading. Starts a measurement if one is due.
  Speeds speeds_of(const std::shared_ptr<ClusterReadings>& cluster, const kafka::LagQuery& query,
                   const kafka::GroupLag& group);

  void forget_idle();
  void stop() { scope_.cancel(); }

 private:
  struct Entry {
    kafka::Clock::time_point due_at{};
    Speeds speeds;
    kafka::Clock::time_point expires_at{};
  };

  boost::asio::awaitable<void> measure(std::shared_ptr<ClusterReadings> cluster, kafka::LagQuery query,
                                       kafka::GroupDescription group, std::shared_ptr<Entry> entry);

  std::map<std::pair<const ClusterReadings*, kafka::LagQuery>, std::shared_ptr<Entry>> entries_;
  int running_ = 0;
  net::Scope scope_;
};

}  // namespace gantry::source_kafka

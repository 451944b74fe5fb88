// Follows the consumer groups and topics that triggers read, for the dashboard and the report. Lives on the thread of
// its io_context.
#pragma once

#include <deque>

#include "rocketmq/cluster.h"
#include "triggers/source.h"
#include "up/consumption.h"
#include "up/report.h"

namespace gantry::up {

// Below every sampling and push interval.
inline constexpr std::chrono::milliseconds kReadingMaxAge{250};
// Three samples: they come a second apart, a little sooner or later. As on the dashboard.
inline constexpr double kRateWindowS = 2.5;

// One topic as the dashboard lists it; empty: unknown.
struct TopicView {
  std::string topic;
  std::optional<std::int64_t> queues;
  std::optional<std::int64_t> messages;  // stored now
  std::optional<double> rate;            // stored per second, lately
};

class GroupMonitor {
 public:
  // `cluster` is null in a run without RocketMQ. new_broker: it was empty at the start.
  GroupMonitor(boost::asio::io_context& io, std::shared_ptr<rocketmq::Cluster> cluster, bool new_broker)
      : io_(io), cluster_(std::move(cluster)), new_broker_(new_broker), rocketmq_consumption_(new_broker) {}

  // Ignores a trigger that reads no consumer group.
  void watch(std::shared_ptr<triggers::Trigger> trigger);
  bool empty() const { return triggers_.empty(); }

  // Reads everything once and returns a sample with the figures about messages. One call at a time.
  boost::asio::awaitable<Sample> read();

  // The results of the last read, with one entry for each topic of each group. A trigger without a topic finds its
  // topics at run time, so the entries can change.
  const std::vector<lag::LagQuery>& watched() const { return watched_; }
  const std::vector<Result<lag::LagReading>>& readings() const { return readings_; }
  const triggers::TriggerInfo& info(std::size_t index) const { return *infos_[index]; }
  double standstill_s(std::size_t index) const;  // since the group's offsets last moved
  const std::vector<TopicView>& topics() const { return topics_; }
  const scaling::TriggerReading* value_of(const triggers::Trigger& trigger) const;  // null if the read failed

 private:
  using Clock = std::chrono::steady_clock;

  struct Progress {
    std::int64_t offsets = -1;  // sum over the queues
    Clock::time_point since;
    std::optional<std::int64_t> consumers;
  };
  struct TopicOffsets {
    std::optional<std::int64_t> queues, messages, end;  // end: the sum of the queues' end offsets
    bool missing = false;
  };
  struct Arrivals {
    std::optional<std::int64_t> first;  // TopicOffsets::end at the start
    std::int64_t count = 0;             // stored since
    std::deque<std::pair<Clock::time_point, std::int64_t>> recent;

    std::optional<double> record(std::int64_t end);  // returns the rate per second
  };

  bool is_rocketmq(std::size_t index) const;
  std::string group_key(std::size_t index) const;
  void keep(const triggers::TriggerInfo& info, Result<triggers::TriggerRead> read, std::set<std::string>& seen);
  bool track_progress();
  std::optional<std::int64_t> count_consumed();
  boost::asio::awaitable<TopicOffsets> rocketmq_offsets(std::string topic);
  static TopicOffsets offsets_in(const Result<lag::LagReading>& reading);
  boost::asio::awaitable<std::optional<std::int64_t>> read_topics();

  boost::asio::io_context& io_;
  std::shared_ptr<rocketmq::Cluster> cluster_;
  bool new_broker_;
  std::vector<std::shared_ptr<triggers::Trigger>> triggers_;
  std::vector<lag::LagQuery> watched_;
  std::vector<Result<lag::LagReading>> readings_;
  std::vector<const triggers::TriggerInfo*> infos_;
  std::map<const triggers::Trigger*, scaling::TriggerReading> values_;
  std::vector<TopicView> topics_;
  std::map<std::string, Progress> progress_;  // by cluster, topic and group
  std::map<std::string, Arrivals> arrivals_;  // by cluster and topic
  Consumption rocketmq_consumption_;
  Consumption other_consumption_{false};
};

}  // namespace gantry::up

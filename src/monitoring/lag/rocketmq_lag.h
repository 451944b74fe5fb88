// Lag of a RocketMQ cluster, classic and POP. Every broker of the topic is asked at the same time, and of each broker
// everything at once: topic stats (202), consume stats (208), consume time span (303), connections (203), and the same
// for the retry and dead-letter topics. Our own broker tells the retries with 208; of others they are asked for at every
// reading, also when their topics did not exist a moment ago: a first retry brings its topic with it. Queues at offset 0 are asked about once more (14). What is held back is asked for
// before all that, by those who need it (delayed_reader.h).
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "backlog/group_memory.h"
#include "backlog/pair_facts.h"
#include "backlog/recent_subscriptions.h"
#include "backlog/retry_topics.h"
#include "lag/backlog_scanner.h"
#include "lag/delayed_reader.h"
#include "lag/disabled_groups.h"
#include "lag/group_probe.h"
#include "lag/held_reader.h"
#include "lag/lite_groups.h"
#include "lag/member_mode.h"
#include "lag/pop_activity.h"
#include "lag/report_reader.h"
#include "lag/source.h"
#include "lag/topic_brokers.h"
#include "rocketmq/admin.h"
#include "rocketmq/cluster.h"

namespace gantry::lag {

struct RocketmqLagConfig {
  // A broker that held the topic and left the route is unknown, not gone, for that long: a name server drops a dead
  // broker at once, with all the messages that are still on its disk.
  std::chrono::seconds remember_broker{3'600};
  // A reading ends within this, however many name servers and brokers do not answer: what had no time is unknown.
  // At least the time of one request.
  std::chrono::milliseconds timeout{10'000};
  DelayedReaderConfig delayed{};
  ScanLimits scan{};
  bool is_server = false;  // Readings use the reports that were collected in the background.
  std::set<std::string> retired_brokers{};  // See backlog/retired.h.
  // The members' last subscriptions are remembered, and filter_to_count() weighs them against LagQuery::filter.
  // Otherwise that filter replaces the subscription.
  bool for_triggers = false;
};

class RocketmqLag : public LagSource {
 public:
  explicit RocketmqLag(std::shared_ptr<rocketmq::Cluster> cluster, RocketmqLagConfig config = {});

  // A reading during which this process has stalled is made once more, and after another stall it is an estimate.
  boost::asio::awaitable<Result<LagReading>> read(LagQuery query) override;

 private:
  struct BrokerPart;

  bool is_command(const LagQuery& query) const { return !config_.is_server || query.needs.waits_for_reports; }

  boost::asio::awaitable<Result<LagReading>> read_once(LagQuery query);
  boost::asio::awaitable<std::vector<BrokerPart>> read_brokers(rocketmq::AdminQueries admin,
                                                               std::vector<TopicBroker> brokers, LagQuery query);
  boost::asio::awaitable<BrokerPart> read_broker(rocketmq::AdminQueries admin, TopicBroker broker, LagQuery query);
  // Turns to the requests of a consumer if the admin requests are refused.
  boost::asio::awaitable<BrokerPart> read_broker_either_way(rocketmq::AdminQueries admin, TopicBroker broker,
                                                            LagQuery query);
  // The requests that depend on what the offsets show: the group's mode, its filter, and the scan.
  boost::asio::awaitable<void> read_details(rocketmq::AdminQueries admin, const TopicBroker& broker,
                                            const LagQuery& query, BrokerPart& part);
  std::optional<MessageFilter> choose_filter(const LagQuery& query, const BrokerPart& part);
  // For a broker at which the topic is read-only: whether retries or delayed messages are still to come.
  boost::asio::awaitable<Inflow> read_inflow(rocketmq::AdminQueries admin, const LagQuery& query,
                                             const BrokerPart& part);
  // Removes the retired brokers that have no master, and warns of those that are still in use.
  void leave_out_retired(const std::vector<TopicBroker>& brokers, std::vector<BrokerPart>& parts) const;
  // Adds what the consumers report, and combines all.
  boost::asio::awaitable<LagReading> finish(const LagQuery& query, std::vector<BrokerPart> parts,
                                            const RouteNotes& notes);
  boost::asio::awaitable<Result<FactsByQueue>> read_facts(rocketmq::AdminQueries admin, TopicBroker broker,
                                                          LagQuery query, std::optional<Retries>* told,
                                                          BrokerPart* part);
  boost::asio::awaitable<void> ask_committed(rocketmq::AdminQueries admin, std::string name, std::string address,
                                             LagQuery query, FactsByQueue& facts);
  // Messages of a retry topic that wait for the group; not_found when it does not exist, or is another group's.
  boost::asio::awaitable<Result<std::int64_t>> pending_in(rocketmq::AdminQueries admin, std::string address,
                                                          RetryTopic topic, std::string group);
  boost::asio::awaitable<Result<std::int64_t>> stored_in(rocketmq::AdminQueries admin, std::string address,
                                                         std::string topic);
  boost::asio::awaitable<Result<Retries>> retries_of(rocketmq::AdminQueries admin, std::string address, LagQuery query);

  std::shared_ptr<rocketmq::Cluster> cluster_;
  RocketmqLagConfig config_;
  DelayedReader delayed_;
  TopicBrokers brokers_;
  GroupProbe probe_;
  DisabledGroups disabled_;
  BacklogScanner scanner_;
  MemberModeReader member_modes_;
  HeldReader held_;
  ReportReader reports_;
  LiteGroups lite_;
  GroupMemory memory_;
  RecentSubscriptions subscriptions_;
  OffsetMoves offset_moves_;
  // The addresses that have refused the admin requests, with the time at which those are tried again.
  std::map<std::string, std::chrono::steady_clock::time_point> client_endpoints_;
  std::set<std::string> tell_retries_;  // addresses of brokers that told them when last asked
};

}  // namespace gantry::lag

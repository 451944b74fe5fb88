// Reads a whole cluster in bulk, for one cycle of the exporter. Of every master: its topics (21), its groups (201), all
// committed offsets (43), its runtime (28) and producers (328), one request each; then the offsets of every topic (202),
// and the consume stats (208, all topics at once) and connections (203) of every group; then the delays (303) of those
// pairs of topic and group alone that lag. Requests are pipelined, so many at a time as the settings allow.
// Each broker has that limit and a task of its own, so that a slow one does not hold up the others.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "exporter/broker_runs.h"
#include "exporter/config.h"
#include "exporter/facts.h"
#include "exporter/held_messages.h"
#include "exporter/pair_details_reader.h"
#include "exporter/pop_pair_reader.h"
#include "exporter/topic_selection.h"
#include "rocketmq/admin.h"
#include "rocketmq/cluster.h"
#include "wire/bodies/stats.h"

namespace gantry::exporter {

class ClusterReader {
 public:
  // With `topics`, it may leave out the groups that consume none of them.
  ClusterReader(std::shared_ptr<rocketmq::Cluster> cluster, Config config, Spawn spawn,
                std::set<std::string> topics = {});

  // Facts that could not be read are empty, and counted in `errors`. `facts` must outlive the call; when the name
  // servers do not answer, it has no brokers.
  boost::asio::awaitable<void> read(ClusterFacts& facts);

 private:
  struct Job;
  struct Cycle;

  boost::asio::awaitable<Result<void>> list_brokers(Cycle& cycle);
  // Reads the only broker in `facts`, with `width` requests in flight.
  boost::asio::awaitable<void> read_broker(ClusterFacts& facts, std::set<std::string> own_topics, std::size_t width,
                                           std::optional<TopicSelection> selection);
  // The same, and once more if this process has stalled meanwhile.
  boost::asio::awaitable<void> read_broker_past_stall(ClusterFacts& facts, std::set<std::string> own_topics,
                                                      std::size_t width, std::optional<TopicSelection> selection);
  boost::asio::awaitable<void> read_lists(Cycle& cycle, BrokerFacts& broker);
  std::vector<Job> delay_jobs(BrokerFacts& broker) const;
  // Finds in the routes which topics the failed brokers hold.
  boost::asio::awaitable<void> find_unread_topics(Cycle& cycle);
  // brokerPermission and `mqadmin wipeWritePerm` show only in the routes, so this looks at one of them.
  boost::asio::awaitable<void> check_write_permission(BrokerFacts& broker);
  boost::asio::awaitable<void> read_runtime(Cycle& cycle, BrokerFacts& broker);
  boost::asio::awaitable<void> read_topics(Cycle& cycle, BrokerFacts& broker);
  boost::asio::awaitable<void> read_group_names(Cycle& cycle, BrokerFacts& broker);
  boost::asio::awaitable<void> read_committed(Cycle& cycle, BrokerFacts& broker);
  boost::asio::awaitable<void> read_producers(Cycle& cycle, BrokerFacts& broker);

  // What a Job does; all of them at most requests_in_flight_max at a time.
  boost::asio::awaitable<void> read_topic_stats(Cycle& cycle, Job job);
  boost::asio::awaitable<void> read_group(Cycle& cycle, Job job);
  boost::asio::awaitable<void> read_group_stats(Cycle& cycle, Job job);
  boost::asio::awaitable<void> read_delays(Cycle& cycle, Job job);
  boost::asio::awaitable<void> read_pair_again(Cycle& cycle, Job job);
  boost::asio::awaitable<void> read_pair_details(Cycle& cycle, Job job);
  boost::asio::awaitable<void> read_topic_sizes(Cycle& cycle, Job job);
  boost::asio::awaitable<void> read_pair_sizes(Cycle& cycle, Job job);
  boost::asio::awaitable<void> run(Cycle& cycle, std::vector<Job> jobs);

  boost::asio::awaitable<Result<wire::Command>> ask(Cycle& cycle, BrokerFacts& broker, const char* name,
                                                    wire::Command request);
  // As ask, and decodes the response. A body that cannot be decoded counts as a failed request.
  template <class Body>
  boost::asio::awaitable<Result<Body>> ask_for(Cycle& cycle, BrokerFacts& broker, const char* name,
                                               wire::Command request);

  // 315 of the last minute; empty when the broker has no such numbers of the key, which is no error.
  boost::asio::awaitable<std::optional<wire::BrokerStatsItem>> last_minute(Cycle& cycle, BrokerFacts& broker,
                                                                           const char* stats, std::string key);

  std::shared_ptr<rocketmq::Cluster> cluster_;
  Config config_;
  std::set<std::string> topics_;
  rocketmq::AdminQueries admin_;
  PairDetailsReader details_;
  PopPairReader pop_pairs_;
  HeldMessagesReader held_;
  lag::LatestReports client_reports_;
  BrokerRuns runs_;
  std::map<std::string, std::string> details_cut_at_;  // by broker: the group with which its next cycle continues
};

}  // namespace gantry::exporter

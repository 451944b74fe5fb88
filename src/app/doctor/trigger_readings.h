// Reads the triggers of a manifest and their groups for `gantry doctor -f`. The triggers of one cluster and user share
// their connections, and several are read at a time. Every call blocks.
#pragma once

#include <boost/asio/io_context.hpp>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>

#include "init/live_cluster.h"
#include "triggers/trigger_reader.h"

namespace gantry::doctor {

class TriggerReadings {
 public:
  // A cluster as one user sees it, or a source without consumer groups.
  class Connection;

  struct Reading {
    Connection& connection;
    std::string group;  // empty: the source has none
    triggers::Parsed<std::shared_ptr<triggers::Trigger>> trigger;
    Result<triggers::TriggerRead> value = fail(Errc::internal, "it was not read");
    std::optional<Result<init::GroupFacts>> facts{};  // empty: the value does not show the topics

    init::Topics topics() const;
  };

  explicit TriggerReadings(lag::Retired retired);
  TriggerReadings(const TriggerReadings&) = delete;
  TriggerReadings& operator=(const TriggerReadings&) = delete;
  ~TriggerReadings();

  // These connect nothing yet.
  Result<Connection*> rocketmq(rocketmq::ClusterConfig config);
  Connection& kafka(const kafka::ConnectionSettings& settings);
  Connection& other(const triggers::SourceType& source);

  // The reading stays valid, and read_all() fills it.
  const Reading& add(Connection& connection, const triggers::TriggerDefinition& definition, std::string group,
                     bool is_job);
  void read_all();

  // The processes of all groups at the reading's cluster. It fails if some groups cannot be read.
  static const Result<init::GroupProcesses>& processes_beside(const Reading& reading);
  // "host:port" of the brokers that the cluster has named. With `may_request`, it is asked unless a group has been read.
  static std::set<std::string> broker_addresses(const Reading& reading, bool may_request);

 private:
  // The name servers, the instance, whether it uses TLS, and the two keys.
  using RocketmqUser = std::tuple<std::string, std::string, bool, std::string, std::string>;

  Connection& open(triggers::SourceType source, std::unique_ptr<init::LiveCluster> groups);

  boost::asio::io_context io_{1};
  lag::Retired retired_;
  std::vector<std::unique_ptr<Connection>> connections_;
  std::vector<std::shared_ptr<rocketmq::Cluster>> clusters_;
  std::map<RocketmqUser, Connection*> rocketmq_;
  std::map<kafka::ConnectionSettings, Connection*> kafka_;
  std::map<std::string, Connection*> others_;
  std::deque<Reading> readings_;
};

}  // namespace gantry::doctor

// The name servers of one RocketMQ cluster, and the brokers that they list. Runs on the thread of its io_context.
//
// Name servers do not replicate: a restarted one is empty until each broker registers again, up to 30 s later. So
// their responses are merged, and a master that drops off the list stays while it responds.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "net/scope.h"
#include "net/watched_tls.h"
#include "remoting/client.h"
#include "rocketmq/name_servers.h"
#include "rocketmq/unlisted_masters.h"
#include "xds_server/topology.h"

namespace gantry::xds_server {

// No callback runs after destruction.
class NameServers {
 public:
  using Clock = std::chrono::steady_clock;
  using OnResponse = std::function<void(Result<wire::Command>)>;

  // A proxy waits 1.5 s for a route.
  static constexpr std::chrono::milliseconds kRequestTimeout{1'000};

  // `tls` is null for plaintext.
  NameServers(boost::asio::io_context& io, std::shared_ptr<net::WatchedTls> tls);

  void set_addresses(std::vector<std::string> addresses);
  const std::vector<std::string>& addresses() const { return addresses_; }

  // Lists the brokers again. If no name server lists any, the known brokers stay and error() says why.
  void refresh(std::function<void()> done);
  // Lists the brokers again, but takes only the new masters. `done` learns whether there was one.
  void seek_masters(std::function<void(bool)> done);
  // Gives a SUCCESS or TOPIC_NOT_EXIST response, or an error. Requires is_available().
  void query_route(const std::string& topic, OnResponse done);
  // Adds a broker that a route named before the next refresh. Returns whether it is new.
  bool add_broker(const wire::BrokerData& broker) { return brokers_.try_emplace(broker.broker_name, broker).second; }

  const Brokers& brokers() const { return brokers_; }
  // Whether the broker is known only because it still responds.
  bool is_unregistered(const std::string& broker) const { return unregistered_.contains(broker); }
  bool is_available() const { return error_.empty(); }
  const std::string& error() const { return error_; }
  // How the name servers' broker lists differed at the last refresh.
  const std::vector<rocketmq::Disagreement>& disagreements() const { return disagreements_; }

 private:
  using Responses = std::vector<Result<wire::Command>>;
  void query(const wire::Command& request, rocketmq::NameServers::Done done);
  void probe_all(const std::vector<std::string>& addresses, std::function<void(Responses)> done);
  std::vector<wire::BrokerData> masters_missing_from(const Brokers& listed) const;
  void update_brokers(Brokers listed, std::function<void()> done);

  boost::asio::io_context& io_;
  std::shared_ptr<net::WatchedTls> tls_;
  remoting::Client client_;
  std::vector<std::string> addresses_;  // sorted, so that replicas break ties alike
  std::optional<rocketmq::NameServers> queries_;
  std::vector<rocketmq::Disagreement> disagreements_;
  bool addresses_changed_ = false;
  Brokers brokers_;
  rocketmq::UnlistedMasters unregistered_;
  std::string error_ = "no name server has responded yet";
  net::Scope scope_{io_};
};

}  // namespace gantry::xds_server

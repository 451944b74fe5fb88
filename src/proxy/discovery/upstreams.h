// The clusters behind the proxy, by the names that routes have for them. Lives on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "proxy/config/config.h"
#include "proxy/discovery/broker_directory.h"
#include "rocketmq/cluster.h"
#include "routing/route_table.h"

namespace gantry::proxy {

struct Upstream {
  std::string name;
  std::shared_ptr<rocketmq::Cluster> cluster;
  BrokerDirectory brokers;

  Upstream(std::string its_name, std::shared_ptr<rocketmq::Cluster> its_cluster, std::function<void()> on_brokers,
           std::chrono::milliseconds away_after)
      : name(std::move(its_name)),
        cluster(std::move(its_cluster)),
        brokers(cluster, std::move(on_brokers), away_after) {}

  // As Cluster::route; while the name servers are silent what is known is given at once. Who waits for the answer goes
  // on in the order of the calls, and before who comes later: what a client sent first must come first.
  boost::asio::awaitable<Result<rocketmq::Route>> route(std::string topic, rocketmq::Deadline deadline);
  routing::Labels labels_of(std::string_view broker) const;
  // Of a route's broker: where it is now, or, when nobody names it any more, as the route has it. Null: it has no master, and `reads` is false.
  const std::string* address(const wire::BrokerData& broker, bool reads) const;

 private:
  struct Question;
  std::map<std::string, std::shared_ptr<Question>> questions_;  // by topic
};
using UpstreamPtr = std::shared_ptr<Upstream>;  // who waits for an answer holds it over a change of the configuration

// What a client is told of a name that nobody can be asked for.
std::string no_such_broker(std::string_view name);

class Upstreams {
 public:
  // away_after: as in Config.
  Upstreams(boost::asio::io_context& io, std::chrono::milliseconds away_after) : io_(io), away_after_(away_after) {}
  ~Upstreams() { stop(); }

  // From now on these; what is as it was stays, with all that it knows. An error names the cluster, and nothing has changed.
  Result<void> use(const std::vector<NameServers>& clusters);
  // For connections that begin from now on. Null: plain ones.
  void use_tls(std::shared_ptr<net::TlsContext> tls);
  void stop();

  const std::vector<UpstreamPtr>& all() const { return all_; }
  // Whose broker it is. Where several have one of that name it is the first's, and the others' are not reached. Null: nobody's, or a cluster that
  // comes first has not been asked yet.
  // Valid until the next turn.
  const Upstream* owner(std::string_view broker) const;
  // As BrokerDirectory has them, of all.
  const std::string* address(std::string_view broker, bool reads) const;
  // Of the only one that stores messages: an acting master does not. Null: it is away.
  const std::string* master(std::string_view broker) const;
  std::vector<std::string> masters() const;
  struct Location {
    std::string cluster, broker;  // by name; empty: it is not known
  };
  Location at(std::string_view address) const;
  // Of all brokers, slaves too. nullopt: the name servers of a cluster do not answer. Valid until the next turn.
  std::optional<std::set<std::string_view>> all_addresses() const;
  bool miss_some() const;  // brokers, which were there in the last ten minutes
  bool all_asked() const;  // for their brokers, with whatever outcome
  void refresh(BrokerDirectory::Done done);
  // As refresh, and done as soon as this broker has an address, in the order of the calls: what a client sent first must come first.
  void look_for(std::string broker, bool reads, BrokerDirectory::Done done);

 private:
  struct Search {
    std::string broker;
    bool reads;
    BrokerDirectory::Done done;  // null: it has ended
  };
  using Searches = std::list<std::shared_ptr<Search>>;
  const Upstream* has_moved_from(const Upstream& upstream, std::string_view broker) const;
  void end_found();  // searches, whose brokers are known by now

  boost::asio::io_context& io_;
  const std::chrono::milliseconds away_after_;
  std::shared_ptr<net::TlsContext> tls_;
  std::vector<UpstreamPtr> all_;
  Searches searches_;
};

}  // namespace gantry::proxy

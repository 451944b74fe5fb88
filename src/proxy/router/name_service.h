// The name server that clients see: it asks those of all clusters, and lets routes decide what a client is told of a topic. Lives on the
// thread of its io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "proxy/discovery/upstreams.h"
#include "proxy/router/cluster_answers.h"
#include "remoting/server.h"
#include "routing/live_routes.h"
#include "routing/route_table.h"

namespace gantry::proxy {

// What routes decided about a topic, for people.
struct Explanation {
  struct Skipped {
    std::string route, because_of;  // what of its match does not hold
  };
  std::vector<Skipped> skipped;
  std::string route;  // empty: none matches, and the topic is what all clusters have of it
  // A change that does not count yet: see routing/live_routes.h. Zero: there is none.
  std::chrono::seconds changes_in{0};
  struct Share {
    std::string cluster;
    routing::Labels subset;
    std::uint32_t weight = 0;
    double share = 0;  // of what is sent; negative: nothing can be, or it is about reading
    std::vector<std::string> brokers;
    std::vector<std::string>
        silent;            // of these, those that give no answers now: clients are told of them, and refused there
    std::string why_none;  // there are no brokers
  };
  std::vector<Share> shares;
};

class NameService {
 public:
  // Where a client that asks finds a broker.
  using Address = std::function<std::string(const remoting::Peer& client, std::string_view broker)>;
  // consumers_know_after: as in Config.
  NameService(Upstreams& upstreams, Address address, std::chrono::milliseconds consumers_know_after)
      : upstreams_(upstreams), address_(std::move(address)), routes_(consumers_know_after.count()) {}

  void use(routing::RouteTable routes);  // the clusters that they name are in use already
  std::shared_ptr<const routing::RouteTable> routes() const { return routes_.table(); }

  boost::asio::awaitable<void> answer(remoting::Request request);
  // The route that counts for who reads this topic there. Null: none.
  std::shared_ptr<const routing::Route> reads_of(std::string_view topic, const remoting::Request& request) const;
  // The same of who sends.
  std::shared_ptr<const routing::Route> sends_of(std::string_view topic, const remoting::Request& request) const;
  // Whether clients were told of a broker beside this one for the topic, as far as is known, which takes messages.
  using Takes = std::function<bool(const std::string& address)>;
  bool has_other_broker(std::string_view topic, std::string_view address, const Takes& takes) const;
  bool has_routes() const;
  // Of a request that has no route. The same one until use().
  std::shared_ptr<const routing::Route> everywhere() const { return routes_.everywhere(); }
  // Whether what is sent there by this route is looked for by no reader: a producer that knew no route yet, or another one, chose that broker.
  bool is_misdirected(const routing::Route& route, std::string_view topic, const remoting::Request& request,
                      std::string_view broker) const;
  struct Writable {
    bool exists = false;  // the topic, where the route leads
    std::vector<routing::Queues> queues;
  };
  // The topic's queues that can be written where this route leads. Errors: name servers that do not answer.
  boost::asio::awaitable<Result<Writable>> writable_of(std::string topic, std::shared_ptr<const routing::Route> route);
  // As if such a request came, with these fields, from there.
  boost::asio::awaitable<Result<Explanation>> explain(std::string topic, std::int32_t code, wire::Fields headers,
                                                      routing::Labels source);

 private:
  struct Asked {
    std::vector<ClusterAnswer> answers;
    wire::Command last;  // the newest answer, whatever its code
  };
  static constexpr std::size_t kKnownMax = 10'000;

  // Errors: of one that does not answer and whose last answer is not known. Without it clients would leave its queues.
  boost::asio::awaitable<Result<Asked>> ask(std::vector<UpstreamPtr> whom, wire::Command request);
  // Whether name servers do not name a broker that answers, as after a restart, and it is in what they said before of the same thing.
  static boost::asio::awaitable<bool> have_forgotten(UpstreamPtr upstream, std::string before);
  void remember(const std::string& key, const std::string& answer);
  std::vector<UpstreamPtr> clusters_of(const routing::Route* sends, const routing::Route* reads) const;
  std::string why_none(const std::string& topic, const routing::Destination& destination,
                       const std::vector<routing::Queues>& all) const;
  View view_for(const remoting::Peer* client) const;
  std::shared_ptr<const routing::Route> route_of(const routing::Request& request) const;
  // Whether one of the brokers is meant that clients were told of for the topic, as far as is known.
  using ToldOf = std::function<bool(const Upstream&, const BrokerDirectory::Brokers::value_type&)>;
  bool any_told_of(std::string_view topic, const ToldOf& is_meant) const;
  // Whether clients were told of a queue of the topic that this route writes, and its broker has a master.
  bool takes_some(const routing::Route& route, std::string_view topic) const;
  // route: null for all clusters.
  boost::asio::awaitable<Result<std::vector<routing::Queues>>> queues_of_topic(std::string topic,
                                                                               const routing::Route* route);

  Upstreams& upstreams_;
  Address address_;
  routing::LiveRoutes routes_;
  std::unordered_map<std::string, std::string> known_;  // the last answer, by cluster, code and topic
};

routing::Labels labels_of(const remoting::Peer& client);

}  // namespace gantry::proxy

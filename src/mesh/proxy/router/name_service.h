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
#include <vector>

#include "proxy/discovery/clusters.h"
#include "proxy/router/cluster_answers.h"
#include "proxy/router/route_rules.h"
#include "proxy/telemetry/missing_topics.h"
#include "remoting/server.h"
#include "routing/fifo_layouts.h"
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
  using Address = std::function<std::string(const remoting::Peer& client, bool is_cpp_client, std::string_view broker)>;
  // With --failover-hold, routes show a master for this long after its loss. A client that refreshed its routes during a
  // switch would otherwise have no queues there until its next refresh, which is 30 s later.
  static constexpr std::chrono::seconds kMasterAwaitedFor{5};

  NameService(boost::asio::io_context& io, Clusters& clusters, const RouteRules& rules, bool holds_sends,
              Address address)
      : io_(io), clusters_(clusters), rules_(rules), holds_sends_(holds_sends), address_(std::move(address)) {}

  boost::asio::awaitable<void> answer(ActiveRequest request);
  struct Writable {
    bool exists = false;  // the topic, where the route leads
    std::vector<routing::Queues> queues;
  };
  // The topic's queues that can be written where this route leads. Errors: name servers that do not answer.
  boost::asio::awaitable<Result<Writable>> writable_of(std::string topic, std::shared_ptr<const routing::Route> route);
  // As if such a request came, with these fields, from there.
  boost::asio::awaitable<Result<Explanation>> explain(std::string topic, std::int32_t code, wire::Fields headers,
                                                      routing::Labels source);
  const MissingTopics& missing_topics() const { return missing_topics_; }

 private:
  struct Asked {
    std::vector<ClusterAnswer> answers;
    wire::Command last;  // the newest answer, whatever its code
  };

  // Errors: of one that does not answer and whose last answer is not known. Without it clients would leave its queues.
  boost::asio::awaitable<Result<Asked>> ask(std::vector<ClusterPtr> whom, wire::Command request);
  std::vector<ClusterPtr> clusters_of(const routing::Route* sends, const routing::Route* reads) const;
  std::string why_none(const std::string& topic, const routing::Destination& destination,
                       const std::vector<routing::Queues>& all) const;
  // Gives a gRPC client's route the remembered queues as its order configuration, while one of their brokers is absent.
  boost::asio::awaitable<std::string> keep_fifo_queues(std::string key, std::string body);
  View view_for(const remoting::Peer* client, bool is_cpp_client) const;
  // route: null for all clusters.
  boost::asio::awaitable<Result<std::vector<routing::Queues>>> queues_of_topic(std::string topic,
                                                                               const routing::Route* route);

  boost::asio::io_context& io_;
  Clusters& clusters_;
  const RouteRules& rules_;
  const bool holds_sends_;
  Address address_;
  routing::FifoLayouts fifo_layouts_;
  MissingTopics missing_topics_;
};

}  // namespace gantry::proxy

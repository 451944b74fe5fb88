// A RocketMQ cluster as a client sees it: name servers that are all queried, routes of topics (kept for a while), and
// brokers that are called by address. One Cluster serves any number of producers, consumers and readers; it lives on
// one io_context that is run by one thread, and every call is made there.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "remoting/client.h"
#include "rocketmq/group_requests.h"
#include "rocketmq/name_servers.h"
#include "rocketmq/route.h"
#include "wire/command.h"
#include "wire/signature.h"

namespace gantry::rocketmq {

class MemberReports;

struct ClusterConfig {
  std::string name_servers = "127.0.0.1:9876";  // "host:port;host:port", names or addresses
  std::optional<wire::Credentials> credentials;
  std::shared_ptr<net::TlsContext> tls;
  std::string namespace_v2{};  // Sent in the header of every request, as by the Java client's setNamespaceV2().
  std::chrono::milliseconds connect_timeout{3'000};
  std::chrono::milliseconds request_timeout{3'000};
  std::chrono::milliseconds route_max_age{30'000};  // Java's pollNameServerInterval
};

// `recent` is like `cached`, but refreshes a route that is more than a second old.
enum class Freshness { cached, now, recent };

// Until when a question, of however many requests, must have ended.
using Deadline = std::chrono::steady_clock::time_point;
inline constexpr Deadline kNoDeadline = Deadline::max();

class Cluster : public std::enable_shared_from_this<Cluster> {
 public:
  // Fails with invalid_argument when the addresses cannot be read.
  static Result<std::shared_ptr<Cluster>> create(boost::asio::io_context& io, ClusterConfig config);
  ~Cluster();

  // For connections that begin from now on.
  void use_tls(std::shared_ptr<net::TlsContext> tls) { client_->use_tls(std::move(tls)); }

  // The route of a topic. not_found: the name servers do not know it. With Freshness::cached an old route is given when
  // no name server answers.
  boost::asio::awaitable<Result<Route>> route(std::string topic, Freshness freshness = Freshness::cached,
                                              Deadline deadline = kNoDeadline);
  // What route() gives without a question. nullopt: it would ask.
  std::optional<Route> fresh_route(const std::string& topic) const;
  // The next route() asks the name servers, because what the last one said did not work; it is still what is given when
  // none answers.
  void forget_route(const std::string& topic) {
    if (auto it = routes_.find(topic); it != routes_.end()) it->second.stale = true;
  }

  // Queries all name servers and merges their responses (name_servers.h). Fails when none responds.
  boost::asio::awaitable<Result<MergedResponse>> query_name_servers(wire::Command request,
                                                                    Deadline deadline = kNoDeadline);
  // The same, when only the merged response matters.
  boost::asio::awaitable<Result<wire::Command>> ask_name_server(wire::Command request, Deadline deadline = kNoDeadline);
  // Every response code is a value; errors say which broker and why. A request that is newer than the broker is not sent,
  // and gets REQUEST_CODE_NOT_SUPPORTED.
  boost::asio::awaitable<Result<wire::Command>> call(std::string address, wire::Command request,
                                                     std::optional<std::chrono::milliseconds> timeout = {});
  // As call, but a response other than SUCCESS is an error too, in the broker's words.
  boost::asio::awaitable<Result<wire::Command>> call_ok(std::string address, wire::Command request,
                                                        std::optional<std::chrono::milliseconds> timeout = {});
  // False if the version in the broker's last response is too old for the request.
  bool may_know(const std::string& address, std::int32_t request_code) const;
  // As call_ok, of one name server.
  boost::asio::awaitable<Result<wire::Command>> call_name_server(std::string address, wire::Command request);

  // request_timeout, or what is left until the deadline if that is less. Zero: not enough is left, a quarter of
  // request_timeout; a request that gets less may expire at a server that is well, whose connection is then taken for dead
  // with all that waits on it.
  std::chrono::milliseconds time_for_a_request(Deadline deadline) const;

  boost::asio::io_context& io() { return io_; }
  remoting::Client& remoting() { return *client_; }
  GroupRequests& group_requests() { return *group_requests_; }
  MemberReports& reports() { return *reports_; }
  const ClusterConfig& config() const { return config_; }
  const std::vector<std::string>& name_servers() const { return name_servers_; }
  // The name of a topic or group on the brokers: with the instance of a hosted endpoint as its namespace.
  std::string full_name(std::string_view name) const;
  // Signs with these from the next request on. Only for a cluster that was made with credentials.
  void rotate(wire::Credentials credentials) {
    if (signing_) *signing_ = std::move(credentials);
  }
  void stop();

 private:
  Cluster(boost::asio::io_context& io, ClusterConfig config, std::vector<std::string> name_servers);
  boost::asio::awaitable<Result<wire::Command>> call_broker(std::string address, wire::Command request,
                                                            std::chrono::milliseconds timeout);
  boost::asio::awaitable<Result<wire::Command>> call_if_known(std::string address, wire::Command request,
                                                              std::chrono::milliseconds timeout);
  // By name. Errors: none answers.
  boost::asio::awaitable<Result<std::set<std::string>>> named_brokers(Deadline deadline);

  struct CachedRoute {
    Route route;
    std::chrono::steady_clock::time_point at, answered_at;  // at: by which its age counts
    bool stale = false;
  };

  boost::asio::io_context& io_;
  ClusterConfig config_;
  std::vector<std::string> name_servers_;
  std::shared_ptr<wire::Credentials> signing_;
  std::unique_ptr<remoting::Client> client_;
  std::unique_ptr<NameServers> queries_;
  std::unique_ptr<GroupRequests> group_requests_;
  std::map<std::string, CachedRoute> routes_;
  std::map<std::string, std::int32_t> versions_;  // of brokers, by address
  std::unique_ptr<MemberReports> reports_;
};

// The error that a response other than SUCCESS stands for. `what` says whose answer it is ("broker 127.0.0.1:10911").
Error error_of_response(const wire::Command& response, std::string_view what);
// The same of a name server; an address that does not answer such questions is as a rule a broker's, and that is said.
// `address` may be empty: which one answered is not known.
Error error_of_name_server(const wire::Command& response, std::string_view address);

}  // namespace gantry::rocketmq

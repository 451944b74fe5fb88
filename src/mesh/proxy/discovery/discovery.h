// The source of one cluster's brokers and topic routes. Every call and callback runs on the proxy's thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "net/tls.h"
#include "rocketmq/route.h"
#include "routing/route_table.h"
#include "wire/bodies/route.h"
#include "wire/command.h"

namespace gantry::proxy {

// The longest wait for discovery. Clients time out after 3 s, and then close their only connection.
inline constexpr std::chrono::milliseconds kDiscoveryTimeout{1'500};

enum class DiscoveryState {
  pending,  // The first attempt to reach the source has not finished.
  live,
  stale,  // The source is unreachable. Cached data is served, and other lookups fail.
  down,   // Unreachable for so long that failed lookups no longer hide the other clusters' results.
};

enum class BrokerPresence {
  unknown,
  listed,    // The source lists it.
  retained,  // The source has dropped it, but it still responds and stays in brokers().
  missing,   // It left recently. Its name stays reserved for this cluster.
};

// Implemented by a source that loads topics on first use and supplies their routing rules.
class OnDemandTopics {
 public:
  using Loaded = std::move_only_function<void(Result<void>)>;
  virtual ~OnDemandTopics() = default;

  // Called for every client request with a topic in its header, which marks the topic as in use. True parks the
  // request through load(). A topic that is known to be absent is not pending.
  virtual bool is_pending(std::string_view topic, const wire::Command& request) = 0;
  // Calls `done` once the topic is known to exist or to be absent, in call order and within kDiscoveryTimeout. An
  // error is sent to the client. The implementation limits the total size of the parked requests.
  virtual void load(std::string topic, const wire::Command& request, Loaded done) = 0;
  // The rule for sending to or reading a loaded topic, or null for all its brokers. Destinations name this cluster,
  // select brokers by label and carry the send weights. A send addressed to a broker outside them is moved, so leave
  // out unhealthy and read-only brokers. Return the same pointer until the topic's rule or queues change.
  virtual std::shared_ptr<const routing::Route> rule_for(const routing::Request& request) const = 0;
};

class Discovery {
 public:
  using Brokers = std::map<std::string, wire::BrokerData, std::less<>>;  // By name.
  using Deadline = std::chrono::steady_clock::time_point;
  using Done = std::move_only_function<void()>;
  virtual ~Discovery() = default;

  // `on_update` must run after brokers() or state() has changed, before any waiting request resumes.
  virtual void start(std::function<void()> on_update) = 0;
  // Completes every waiting callback. Idempotent.
  virtual void stop() = 0;
  // The TLS context for new connections to RocketMQ servers.
  virtual void use_tls(std::shared_ptr<net::TlsContext> /*tls*/) {}

  // The source's address, for messages and the admin API.
  virtual const std::string& source() const = 0;
  virtual DiscoveryState state() const = 0;

  virtual const Brokers& brokers() const = 0;
  virtual BrokerPresence presence(std::string_view broker) const {
    return brokers().contains(broker) ? BrokerPresence::listed : BrokerPresence::unknown;
  }
  virtual bool has_missing_brokers() const { return false; }
  virtual std::vector<std::string> missing_brokers() const { return {}; }  // Their names, for the dashboard.
  // Calls `done` when brokers() is as current as it can be: possibly at once, but never while the state is pending.
  virtual void refresh(Done done) = 0;
  // Starts a lookup that changes brokers() only where there is a new master. The implementation limits its rate.
  virtual void seek_masters() {}
  // Whether the last seek_masters() found the broker without a master, which brokers() may not show yet.
  virtual bool was_seen_without_master(std::string_view /*broker*/) const { return false; }

  // A topic's brokers and queues, possibly cached. Callers for one topic resume in call order. The error not_found
  // means that the topic is absent. Any other error means that nothing is known about it.
  virtual boost::asio::awaitable<Result<rocketmq::Route>> route(std::string topic, Deadline deadline) = 0;
  // Whether the cached route of the topic includes the broker. Starts no lookup.
  virtual bool has_cached_route(std::string_view topic, std::string_view broker) const = 0;
  // Responds to a read-only name server request (see protocol/request_table.cc) as a name server would, with the
  // brokers' real addresses. An absent topic is the response TOPIC_NOT_EXIST, not an error.
  virtual boost::asio::awaitable<Result<wire::Command>> query(wire::Command request) = 0;
  // Executes DELETE_TOPIC_IN_NAMESRV.
  virtual boost::asio::awaitable<Result<void>> delete_route(wire::Command /*request*/) {
    co_return fail(Errc::unimplemented, "this proxy does not change name servers: use the real name server");
  }
  // Whether this object itself sent the request, which means that its source leads back to the proxy.
  virtual bool detect_loop(const wire::Command& /*request*/) { return false; }

  // Null unless topics are loaded on demand. Such a source must be the proxy's only cluster.
  virtual OnDemandTopics* on_demand() { return nullptr; }
};

}  // namespace gantry::proxy

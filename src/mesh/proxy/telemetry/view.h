// What probes, Prometheus and people are told: values, copied on the proxy's thread, so that what is made of them costs clients nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proxy/telemetry/missing_topics.h"
#include "proxy/telemetry/traffic.h"
#include "proxy/config/config.h"
#include "pull_via_pop/group_stats.h"

namespace gantry::proxy {

struct BrokerView {
  std::string name;
  std::string master;  // empty: it has none
  std::size_t slaves = 0;
  bool hidden = false;  // another cluster has a broker of that name, which is reached in its place
  std::string reached;  // the address that is asked: the master's, or without one a slave's, to read; empty: none
};

struct ClusterView {
  std::string name, name_servers;
  bool answered = false;  // the name servers, when they were asked last
  std::vector<BrokerView> brokers;
  std::vector<std::string> missing_brokers{};  // They have left the name servers lately, and do not respond.
};

struct EndpointView {
  std::string address;
  std::size_t connections = 0, active = 0, waiting = 0;
  std::uint64_t requests = 0, failures = 0, refused = 0;
  bool ejected = false;  // it gives no answers
  bool hangs = false;    // it answers, but no messages that are sent
  std::uint64_t rejected_sends = 0;
  std::optional<std::int64_t> silent_for_ms{};  // since its last response; empty if there was none
};

struct ListenerView {
  std::string address;
  std::string broker;  // empty: all
  std::size_t connections = 0;
  std::uint64_t accepted = 0, refused = 0;
};

struct AccessView {
  struct Denials {
    std::uint64_t unauthenticated = 0, forbidden = 0, unavailable = 0;
  } denials;
  bool is_required = false;  // Of every client.
  std::string problem;       // Why all checked requests are denied. Empty if they are not.
  std::size_t users = 0;
  std::optional<double> age_s;  // Of the users and policies. Empty if none were read.
};

struct XdsView;

struct ProxyView {
  std::vector<ClusterView> clusters;
  std::vector<EndpointView> endpoints;
  std::vector<ListenerView> listeners;
  std::vector<Traffic::Series> traffic;
  std::uint64_t malformed_requests = 0, malformed_responses = 0;  // each ended its connection
  std::uint64_t rate_limited = 0;                                 // requests refused
  std::size_t brokers_without_port = 0;
  std::shared_ptr<const routing::RouteTable> routes;
  std::string config_error;  // of the file as it is now; what it said before is in use
  bool draining = false;
  std::shared_ptr<const XdsView> xds{};  // null with name servers
  std::vector<pull_via_pop::GroupStats> converted_groups{};
  std::optional<AccessView> access{};  // Empty if nobody is checked.
  bool has_unchecked_users = false;    // A broker stores users that nobody checks, and the operator has not chosen that.
  std::string start_problem{};         // Why no broker is served yet.
  std::vector<MissingTopics::Topic> missing_topics{};
};

// Null: nobody has had to do with it.
const EndpointView* endpoint_at(const ProxyView& view, std::string_view address);

// Whether clients are served here: some cluster's brokers are known, and it does not drain.
struct Readiness {
  bool ready = false;
  std::string why;  // one line, for both
};
Readiness readiness_of(const ProxyView& view);

}  // namespace gantry::proxy

// Which clusters a request belongs to: a list of routes, of which the first that matches counts. Rule: route_config of Envoy's
// rocketmq_proxy filter (topic, headers, cluster, metadata_match), with weights as Envoy's HTTP routes have them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "routing/balance.h"
#include "routing/named_match.h"
#include "routing/string_match.h"
#include "wire/codes.h"
#include "wire/command.h"

namespace gantry::routing {

// What is known of things by name: of a client "address", of a broker "broker", "cluster" and "zone".
using Labels = std::map<std::string, std::string, std::less<>>;

// Clients choose queues by what they are told of a topic, and ask for that once for whatever they do with it. So to routes all requests that send
// are one, and all that read; others they have no say about.
inline constexpr std::int32_t kSends = wire::request_code::kSendMessageV2;
inline constexpr std::int32_t kReads = wire::request_code::kPullMessage;
std::optional<std::int32_t> routed_as(std::int32_t request_code);

struct Request {
  std::string_view topic;
  std::int32_t code = 0;  // kSends or kReads
  const wire::Fields& headers;
  const Labels& source;
};

// All that is given must hold.
struct Match {
  std::optional<StringMatch> topic;
  std::vector<std::int32_t> codes;  // any of them; kSends, kReads
  std::vector<NamedMatch> headers, source;
};

struct Destination {
  std::string cluster;
  std::uint32_t weight = 1;  // of what is sent, relative to the others'; 0: it is read, and nothing new comes there
  Labels subset;             // brokers that have all of these labels
  std::vector<std::string> brokers{};  // sorted names that narrow the subset further; empty: any
};

struct Route {
  std::string name;
  Match match;
  std::vector<Destination> destinations;  // None: the topic is rejected.
  Sending sending{};
};
using RouteTable = std::vector<Route>;

// What of the match does not hold, "topic", "code" or the name of a header or label. Empty: it matches.
std::string_view difference(const Match& match, const Request& request);

// Null: none matches.
const Route* find_route(const RouteTable& table, const Request& request);

// Whether the headers have a say in that. Clients name them when they ask for a topic, and not again in what they do with it.
bool depends_on_headers(const RouteTable& table, const Request& request);

bool leads_to(const Route& route, std::string_view cluster);

bool is_of(const Destination& destination, std::string_view cluster, const Labels& broker);
// Of the route's destinations the first that has this broker. Null: none.
const Destination* destination_of(const Route& route, std::string_view cluster, const Labels& broker);

}  // namespace gantry::routing

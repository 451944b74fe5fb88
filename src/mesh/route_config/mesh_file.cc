#include "route_config/mesh_file.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/parse_number.h"
#include "net/endpoint.h"
#include "queueing/topic_names.h"
#include "route_config/envoy_file.h"
#include "wire/code_names.h"
#include "yaml/schema.h"

namespace gantry::route_config {

namespace {

using yaml::Node;
using yaml::Reading;
using yaml::Schema;
using routing::Destination;
using routing::Match;
using routing::NamedMatch;
using routing::Route;
using routing::StringMatch;

constexpr std::int32_t kWeightMax = 1'000'000;
constexpr std::int32_t kRetriesMax = 5;  // each may take as long as the client waits

// "text", which is exact, or one of {exact: text}, {prefix: text}, {suffix: text}, {regex: text}. Null: a problem was told.
std::optional<StringMatch> read_string_match(Reading& reading, const Node& node) {
  auto kind = StringMatch::Kind::exact;
  const Node* text = &node;
  if (node.kind == Node::Kind::mapping && node.entries.size() == 1) {
    using enum StringMatch::Kind;
    static constexpr StringMatch::Kind kKinds[] = {exact, prefix, suffix, regex};
    const yaml::Entry& entry = node.entries.front();
    const auto* found = std::ranges::find(kKinds, std::string_view(entry.key),
                                          [](StringMatch::Kind one) { return routing::to_string(one); });
    if (found == std::end(kKinds)) {
      reading.problem(entry.line,
                      fmt::format("expected one of exact, prefix, suffix and regex, got \"{}\"", entry.key));
      return std::nullopt;
    }
    kind = *found;
    text = &entry.value;
  }
  if (text->kind != Node::Kind::scalar) {
    reading.expected(node, "a text, or one of exact, prefix, suffix and regex with a text");
    return std::nullopt;
  }
  auto match = StringMatch::create(kind, text->text);
  if (match) return std::move(*match);
  reading.problem(text->line, match.error().message);
  return std::nullopt;
}

void read_topic(Reading& reading, const Node& node, Match& out) { out.topic = read_string_match(reading, node); }

void read_code(Reading& reading, const Node& node, std::int32_t& out) {
  std::int32_t code = -1;
  if (node.kind == Node::Kind::scalar && !parse_number(std::string_view(node.text), code))
    code = wire::request_of_name(node.text).value_or(-1);
  if (const auto routed = routing::routed_as(code)) {
    out = *routed;
  } else {
    reading.expected(node, "a request that sends or reads messages, such as SEND_MESSAGE_V2 or PULL_MESSAGE");
  }
}

void read_named(Reading& reading, const Node& node, std::vector<NamedMatch>& out) {
  if (node.kind != Node::Kind::mapping) return reading.expected(node, "a mapping of names to texts");
  for (const yaml::Entry& entry : node.entries) {
    Reading::Scope scope(reading, entry.key);
    if (auto match = read_string_match(reading, entry.value)) out.push_back({entry.key, std::move(*match)});
  }
}

void read_source(Reading& reading, const Node& node, std::vector<NamedMatch>& out) {
  read_named(reading, node, out);
  for (const NamedMatch& match : out) {
    if (match.name != "address" && match.name != "identity")
      reading.problem(node.line, fmt::format("expected address or identity, got \"{}\"", match.name));
  }
}

void read_labels(Reading& reading, const Node& node, routing::Labels& out) {
  yaml::StringMap labels;
  yaml::string_map()(reading, node, labels);
  for (auto& [name, value] : labels) {
    static constexpr std::string_view kKnown[] = {"broker", "cluster", "zone"};
    if (std::ranges::find(kKnown, name) == std::end(kKnown)) {
      reading.problem(node.line, fmt::format("expected broker, cluster or zone, got \"{}\"", name));
    } else {
      out.emplace(name, value);
    }
  }
}

void read_natural(Reading& reading, const Node& node, std::int32_t max, std::uint32_t& out) {
  std::int32_t value = static_cast<std::int32_t>(out);
  yaml::integer(0, max)(reading, node, value);
  out = static_cast<std::uint32_t>(value);
}

void read_weight(Reading& reading, const Node& node, std::uint32_t& out) {
  read_natural(reading, node, kWeightMax, out);
}

const Schema<Match>& match_schema() {
  static const Schema<Match> schema =
      Schema<Match>()
          .optional_as("topic", read_topic)
          .optional("codes", &Match::codes, yaml::list_of(yaml::Reader<std::int32_t>(read_code), 1))
          .optional("headers", &Match::headers, yaml::Reader<std::vector<NamedMatch>>(read_named))
          .optional("source", &Match::source, yaml::Reader<std::vector<NamedMatch>>(read_source));
  return schema;
}

const Schema<Destination>& destination_schema() {
  static const Schema<Destination> schema =
      Schema<Destination>()
          .required("cluster", &Destination::cluster, yaml::word())
          .optional("weight", &Destination::weight, yaml::Reader<std::uint32_t>(read_weight))
          .optional("subset", &Destination::subset, yaml::Reader<routing::Labels>(read_labels));
  return schema;
}

void read_balance(Reading& reading, const Node& node, Route& out) {
  static const auto read =
      yaml::choice<routing::Balance>({std::begin(routing::kBalances), std::end(routing::kBalances)});
  read(reading, node, out.sending.balance);
}

void read_retries(Reading& reading, const Node& node, Route& out) {
  read_natural(reading, node, kRetriesMax, out.sending.retries.emplace());
}

const Schema<Route>& route_schema() {
  static const Schema<Route> schema =
      Schema<Route>()
          .required("name", &Route::name, yaml::word())
          .optional("match", &Route::match, match_schema().reader())
          .optional_as("balance", read_balance)
          .optional_as("retries", read_retries)
          .required("to", &Route::destinations, yaml::list_of(destination_schema().reader(), 1));
  return schema;
}

void read_clusters(Reading& reading, const Node& node, std::vector<NameServers>& out) {
  if (node.kind != Node::Kind::mapping || node.entries.empty())
    return reading.expected(node, "a mapping of names to name servers, such as blue: 10.0.0.1:9876");
  out.clear();
  for (const yaml::Entry& entry : node.entries) {
    Reading::Scope scope(reading, entry.key);
    if (entry.value.kind != Node::Kind::scalar || !net::parse_endpoints(entry.value.text)) {
      reading.expected(entry.value, "host:port;host:port");
    } else {
      out.push_back({entry.key, entry.value.text});
    }
  }
}

const Schema<Mesh>& mesh_schema() {
  static const Schema<Mesh> schema =
      Schema<Mesh>()
          .optional("clusters", &Mesh::clusters, yaml::Reader<std::vector<NameServers>>(read_clusters))
          .optional("pullViaPop", &Mesh::pull_via_pop, consumer_groups())
          .optional("routes", &Mesh::routes, yaml::list_of(route_schema().reader()));
  return schema;
}

void check_routes(Reading& reading, const Node& document, const Mesh& mesh) {
  const Node* routes = document.find("routes");
  std::set<std::string_view> names;
  std::string clusters;
  for (const NameServers& one : mesh.clusters) clusters += (clusters.empty() ? "" : ", ") + one.cluster;
  Reading::Scope scope(reading, "routes");
  for (std::size_t i = 0; i < mesh.routes.size(); ++i) {
    Reading::Scope item(reading, i);
    const Route& route = mesh.routes[i];
    const int line = routes->items[i].line;
    if (!names.insert(route.name).second) reading.problem(line, fmt::format("a second route is called {}", route.name));
    const Node* to = routes->items[i].find("to");
    for (std::size_t j = 0; j < route.destinations.size(); ++j) {
      const std::string& cluster = route.destinations[j].cluster;
      if (std::ranges::find(mesh.clusters, cluster, &NameServers::cluster) == mesh.clusters.end())
        reading.problem(to->items[j].line, fmt::format("expected a cluster out of {}, got \"{}\"", clusters, cluster));
    }
    const bool sends =
        route.match.codes.empty() || std::ranges::find(route.match.codes, routing::kSends) != route.match.codes.end();
    if (sends && std::ranges::all_of(route.destinations, [](const Destination& one) { return one.weight == 0; }))
      reading.problem(to->line,
                      "expected a weight above 0, for what is sent must go somewhere; codes: [PULL_MESSAGE] makes it a "
                      "route of those who read");
  }
}

}  // namespace

yaml::Reader<std::vector<std::string>> consumer_groups() {
  return yaml::list_of(yaml::Reader<std::string>([](Reading& reading, const Node& node, std::string& out) {
    if (node.kind != Node::Kind::scalar || !queueing::is_valid_group(node.text))
      return reading.expected(node, "a consumer group's name");
    out = node.text;
  }));
}

Result<Mesh> parse_mesh(std::string_view text, std::string_view file, std::vector<NameServers> clusters) {
  auto documents = yaml::read_documents(text, file);
  Reading reading(file);
  Mesh mesh{std::move(clusters), {}};
  if (documents.documents.empty() && documents.problems.empty())
    reading.problem(1, "expected clusters or routes, and the file is empty");
  if (documents.documents.size() > 1) reading.problem(documents.documents[1].line, "expected one document, got more");
  if (!documents.documents.empty()) {
    const Node& document = documents.documents.front();
    const bool is_envoy = is_envoy_file(document);
    if (is_envoy) {
      if (const Node* listed = document.find("clusters")) {
        const Reading::Scope scope(reading, "clusters");
        read_clusters(reading, *listed, mesh.clusters);
      }
      read_envoy_file(reading, document, mesh);
    } else {
      mesh_schema().read(reading, document, mesh);
    }
    if (mesh.clusters.empty() && reading.problems().empty())
      reading.problem(1, "expected clusters, such as \"clusters: {blue: 10.0.0.1:9876}\", here or by --namesrv");
    if (!is_envoy && reading.problems().empty()) check_routes(reading, document, mesh);
  }
  std::vector<yaml::Problem> problems = std::move(documents.problems);
  std::ranges::move(reading.problems(), std::back_inserter(problems));
  if (!problems.empty()) return std::unexpected(yaml::to_error(problems));
  return mesh;
}

}  // namespace gantry::route_config

#include "route_config/envoy_routes.h"

#include <algorithm>
#include <utility>

#include "base/parse_number.h"
#include "routing/envoy_match.h"
#include "yaml/scalar.h"

namespace gantry::route_config {
namespace {

using routing::StringMatch;
using yaml::Node;
using yaml::Reading;
using yaml::Schema;

// Takes `exact_match: 105` as well as `exact_match: "105"`.
void read_scalar(Reading& reading, const Node& node, std::string& out) {
  if (node.kind != Node::Kind::scalar) return reading.expected(node, "a string");
  out = node.text;
}

// Protobuf's JSON form puts 64-bit integers in quotes.
void read_int64(Reading& reading, const Node& node, std::int64_t& out) {
  if (node.kind != Node::Kind::scalar || !parse_number(node.text, out)) reading.expected(node, "an integer");
}

struct Pattern {
  std::string text;
};

std::optional<StringMatch> read_pattern(Reading& reading, const Node& node, StringMatch::Kind kind) {
  static const auto regex_schema =
      Schema<Pattern>().required<std::string>("regex", &Pattern::text, read_scalar).ignored({"google_re2"});
  Pattern pattern;
  if (kind == StringMatch::Kind::regex) {
    regex_schema.read(reading, node, pattern);
  } else {
    read_scalar(reading, node, pattern.text);
  }
  auto match = StringMatch::create(kind, std::move(pattern.text));
  if (match) return std::move(*match);
  reading.problem(node.line, match.error().message);
  return std::nullopt;
}

// A StringMatcher or HeaderMatcher as written. It is valid with one of its alternative conditions.
struct EnvoyMatcher {
  std::vector<decltype(routing::NamedMatch::value)> conditions;
  std::string name;
  bool ignore_case = false;
  bool invert = false;
  bool missing_as_empty = false;
};

yaml::Reader<EnvoyMatcher> condition(StringMatch::Kind kind) {
  return [kind](Reading& reading, const Node& node, EnvoyMatcher& out) {
    if (auto match = read_pattern(reading, node, kind)) out.conditions.emplace_back(std::move(*match));
  };
}

std::optional<StringMatch> read_string_matcher(Reading& reading, const Node& node) {
  static const auto schema = Schema<EnvoyMatcher>()
                                 .optional_as("exact", condition(StringMatch::Kind::exact))
                                 .optional_as("prefix", condition(StringMatch::Kind::prefix))
                                 .optional_as("suffix", condition(StringMatch::Kind::suffix))
                                 .optional_as("contains", condition(StringMatch::Kind::contains))
                                 .optional_as("safe_regex", condition(StringMatch::Kind::regex))
                                 .optional("ignore_case", &EnvoyMatcher::ignore_case, yaml::boolean())
                                 .refused("custom");
  const std::size_t problems = reading.problems().size();
  EnvoyMatcher matcher;
  schema.read(reading, node, matcher);
  if (reading.problems().size() > problems) return std::nullopt;
  if (matcher.conditions.size() != 1) {
    reading.problem(node.line, "expected exactly one of exact, prefix, suffix, contains and safe_regex");
    return std::nullopt;
  }
  const auto& match = std::get<StringMatch>(matcher.conditions.front());
  return matcher.ignore_case ? StringMatch::create(match.kind(), match.text(), true).value() : match;
}

void read_exact_match(Reading& reading, const Node& node, EnvoyMatcher& out) {
  // In Envoy, an empty exact_match accepts every value, as an empty prefix does.
  condition(node.text.empty() ? StringMatch::Kind::prefix : StringMatch::Kind::exact)(reading, node, out);
}

void read_nested_match(Reading& reading, const Node& node, EnvoyMatcher& out) {
  if (auto match = read_string_matcher(reading, node)) out.conditions.emplace_back(std::move(*match));
}

void read_range_match(Reading& reading, const Node& node, EnvoyMatcher& out) {
  using routing::IntegerRange;
  static const auto schema = Schema<IntegerRange>()
                                 .optional<std::int64_t>("start", &IntegerRange::start, read_int64)
                                 .optional<std::int64_t>("end", &IntegerRange::end, read_int64);
  IntegerRange range;
  schema.read(reading, node, range);
  out.conditions.emplace_back(range);
}

void read_present_match(Reading& reading, const Node& node, EnvoyMatcher& out) {
  routing::Presence presence;
  yaml::boolean()(reading, node, presence.present);
  out.conditions.emplace_back(presence);
}

void read_header_matcher(Reading& reading, const Node& node, routing::Match& out) {
  static const auto schema =
      Schema<EnvoyMatcher>()
          .required("name", &EnvoyMatcher::name, yaml::word())
          .optional_as("exact_match", read_exact_match)
          .optional_as("prefix_match", condition(StringMatch::Kind::prefix))
          .optional_as("suffix_match", condition(StringMatch::Kind::suffix))
          .optional_as("contains_match", condition(StringMatch::Kind::contains))
          .optional_as("safe_regex_match", condition(StringMatch::Kind::regex))
          .optional_as("string_match", read_nested_match)
          .optional_as("range_match", read_range_match)
          .optional_as("present_match", read_present_match)
          .optional("invert_match", &EnvoyMatcher::invert, yaml::boolean())
          .optional("treat_missing_header_as_empty", &EnvoyMatcher::missing_as_empty, yaml::boolean());
  const std::size_t problems = reading.problems().size();
  EnvoyMatcher matcher;
  schema.read(reading, node, matcher);
  if (matcher.conditions.size() > 1) reading.problem(node.line, "expected one condition per header matcher, got more");
  if (reading.problems().size() > problems) return;
  routing::NamedMatch header{
      .name = matcher.name, .invert = matcher.invert, .missing_as_empty = matcher.missing_as_empty};
  if (!matcher.conditions.empty()) header.value = std::move(matcher.conditions.front());
  if (auto added = routing::add_envoy_header(out, std::move(header)); !added)
    reading.problem(node.line, added.error().message);
}

void read_header_matchers(Reading& reading, const Node& node, routing::Match& out) {
  if (node.kind != Node::Kind::sequence) return reading.expected(node, "a list");
  for (std::size_t i = 0; i < node.items.size(); ++i) {
    const Reading::Scope scope(reading, i);
    read_header_matcher(reading, node.items[i], out);
  }
}

void read_topic_matcher(Reading& reading, const Node& node, routing::Match& out) {
  out.topic = read_string_matcher(reading, node);
}

void read_subset(Reading& reading, const Node& node, routing::Destination& out) {
  if (node.kind != Node::Kind::mapping) return reading.expected(node, "a mapping");
  for (const yaml::Entry& entry : node.entries) {
    const Reading::Scope scope(reading, entry.key);
    if (const auto label = routing::label_of_envoy_key(entry.key)) {
      read_scalar(reading, entry.value, out.subset[*label]);
    } else {
      reading.problem(entry.line, label.error().message);
    }
  }
}

void read_route_action(Reading& reading, const Node& node, std::vector<routing::Destination>& out) {
  using Action = Schema<routing::Destination>;
  static const auto namespaces = Action().optional_as("envoy.lb", read_subset);
  static const auto metadata = Action().optional_part("filter_metadata", namespaces).refused("typed_filter_metadata");
  static const auto schema = Action()
                                 .required("cluster", &routing::Destination::cluster, yaml::word())
                                 .optional_part("metadata_match", metadata);
  schema.read(reading, node, out.emplace_back());
}

void read_envoy_route(Reading& reading, const Node& node, const Mesh& mesh, routing::Route& out) {
  static const auto match =
      Schema<routing::Match>().optional_as("topic", read_topic_matcher).optional_as("headers", read_header_matchers);
  static const auto schema =
      Schema<routing::Route>()
          .required("match", &routing::Route::match, match.reader())
          .required<std::vector<routing::Destination>>("route", &routing::Route::destinations, read_route_action);
  schema.read(reading, node, out);
  for (const routing::Destination& to : out.destinations) {
    if (to.cluster.empty() || std::ranges::count(mesh.clusters, to.cluster, &NameServers::cluster) > 0) continue;
    reading.problem(
        yaml::line_of(node, {"route", "cluster"}),
        fmt::format("cluster {} has no name servers: add `clusters: {{{}: \"HOST:9876\"}}` at the top level "
                    "of this file, or pass --namesrv for the cluster named default",
                    yaml::quoted(to.cluster), yaml::shortened(to.cluster)));
  }
}

struct RouteConfiguration {
  std::string name = "routes";
  routing::RouteTable routes;
};

// Envoy serves only the topics that its routes list. Clients use some further ones without naming them.
void reject_unlisted_topics(Mesh& mesh) {
  routing::Route implied{.name = "(retry, dead-letter, reply and trace topics)"};
  implied.match.topic = *routing::StringMatch::create(
      routing::StringMatch::Kind::regex,
      "%RETRY%.*|%DLQ%.*|.*_REPLY_TOPIC|RMQ_SYS_TRACE_TOPIC|rmq_sys_TRACE_DATA_.*|TBW102");
  for (const NameServers& cluster : mesh.clusters) implied.destinations.push_back({cluster.cluster, 1, {}});
  mesh.routes.push_back(std::move(implied));
  mesh.routes.push_back({.name = "(unlisted topics)"});
}

}  // namespace

void read_envoy_routes(Reading& reading, const Node& node, Mesh& mesh) {
  const auto route = [&mesh](Reading& in, const Node& item, routing::Route& out) {
    read_envoy_route(in, item, mesh, out);
  };
  RouteConfiguration config;
  Schema<RouteConfiguration>()
      .optional<std::string>("name", &RouteConfiguration::name, read_scalar)
      .required("routes", &RouteConfiguration::routes, yaml::list_of<routing::Route>(route))
      .ignored({"@type"})
      .read(reading, node, config);
  mesh.routes = std::move(config.routes);
  for (std::size_t i = 0; i < mesh.routes.size(); ++i) mesh.routes[i].name = fmt::format("{}[{}]", config.name, i);
  reject_unlisted_topics(mesh);
}

}  // namespace gantry::route_config

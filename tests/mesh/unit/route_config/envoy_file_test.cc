#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "route_config/mesh_file.h"

namespace gantry::route_config {
namespace {

Result<Mesh> parse_envoy(const std::string& text) { return parse_mesh(text, "envoy.yaml", {{"default", "ns:9876"}}); }

std::string route_matching(const std::string& match) {
  return "routes:\n- match: {" + match + "}\n  route: {cluster: default}\n";
}

std::string bootstrap(const std::string& more) {
  return R"(admin: {}
static_resources:
  listeners:
  - filter_chains:
    - filters:
      - name: envoy.filters.network.rocketmq_proxy
        typed_config:
          route_config: {name: shop, routes: [{match: {topic: {exact: a}}, route: {cluster: default}}]}
)" + more;
}

TEST(EnvoyFile, MatchersSelectSendsAndReads) {
  const struct {
    const char* match;
    bool sends, reads;
  } cases[] = {
      {"topic: {exact: Orders}", true, true},
      {"topic: {exact: orders}", false, false},
      {"topic: {prefix: oRD, ignoreCase: true}", true, true},
      {"topic: {suffix: ers}", true, true},
      {"topic: {contains: rde}", true, true},
      {"topic: {safe_regex: {google_re2: {}, regex: 'O.*'}}", true, true},
      {"topic: {safe_regex: {regex: 'O.'}}", false, false},
      {"headers: [{name: code, exact_match: 105}]", true, true},
      {"headers: [{name: code, exact_match: '105'}]", true, true},
      {"headers: [{name: code, string_match: {exact: '310'}}]", true, false},
      {"headers: [{name: code, exact_match: 310, invert_match: true}]", false, true},
      {"headers: [{name: code, exact_match: 50}]", false, true},
      {"headers: [{name: code, range_match: {start: '10', end: 11}}]", true, false},
      {"headers: [{name: ns}]", true, true},
      {"headers: [{name: ns, exact_match: ''}]", true, true},
      {"headers: [{name: ns, prefix_match: pr}, {name: ns, suffix_match: x}]", false, false},
      {"headers: [{name: zone, present_match: false}]", true, true},
      {"headers: [{name: zone, exact_match: a, invert_match: true}]", false, false},
      {"headers: [{name: zone, exact_match: a, invert_match: true, treat_missing_header_as_empty: true}]", true, true},
  };
  wire::Fields headers;
  headers.add("ns", std::string_view("prod"));
  const routing::Labels source;
  for (const auto& one : cases) {
    SCOPED_TRACE(one.match);
    const auto mesh = parse_envoy(route_matching(one.match));
    ASSERT_TRUE(mesh) << mesh.error().message;
    EXPECT_EQ(routing::find_route(mesh->routes, {"Orders", routing::kSends, headers, source}) == mesh->routes.data(),
              one.sends);
    EXPECT_EQ(routing::find_route(mesh->routes, {"Orders", routing::kReads, headers, source}) == mesh->routes.data(),
              one.reads);
  }
}

TEST(EnvoyFile, MetadataSelectsBrokersOfAListedCluster) {
  const auto mesh = parse_envoy(R"(clusters: {myBlue: "ns:1"}
routeConfig:
  routes:
  - match: {topic: {exact: a}}
    route: {cluster: myBlue, metadataMatch: {filterMetadata: {envoy.lb: {broker_name: b, cluster_name: C}}}})");
  ASSERT_TRUE(mesh) << mesh.error().message;
  EXPECT_EQ(mesh->routes.at(0).destinations.at(0).subset, (routing::Labels{{"broker", "b"}, {"cluster", "C"}}));
}

TEST(EnvoyFile, ABootstrapGivesRoutesAndNamesWhatIsIgnored) {
  const auto mesh = parse_envoy(bootstrap("  - name: http"));
  ASSERT_TRUE(mesh) << mesh.error().message;
  EXPECT_EQ(mesh->routes.at(0).name, "shop[0]");
  EXPECT_THAT(mesh->warnings, testing::ElementsAre("envoy.yaml:1: admin: ignored: use --admin-listen",
                                                   testing::HasSubstr(":9: static_resources.listeners[1]: ignored")));
}

TEST(EnvoyFile, ErrorsNameTheFieldAndItsLine) {
  const std::pair<std::string, std::string> cases[] = {
      {route_matching("topic: {custom: {name: lua}}"), ":2: routes[0].match.topic.custom"},
      {route_matching("topic: {exact: a, prefix: b}"), ":2: routes[0].match.topic: expected exactly one"},
      {route_matching("topic: {safe_regex: {regex: '('}}"), ":2: routes[0].match.topic.safe_regex"},
      {route_matching("headers: [{name: code, exact_match: 34}]"), ":2: routes[0].match.headers[0]: expected the code"},
      {"routes: [{match: {}, route: {cluster: blue}}]", "cluster \"blue\" has no name servers"},
      {"routes: [{match: {}, route: {cluster: default, metadata_match: {filter_metadata: {envoy.lb: {k: v}}}}}]",
       ".k: unsupported metadata key"},
      {bootstrap("      transport_socket: {name: tls}"),
       ":9: static_resources.listeners[0].filter_chains[0].transport_"},
      {bootstrap("      - name: envoy.filters.network.rbac"), "filters[1]: not supported"},
      {"static_resources: {}", "expected a rocketmq_proxy filter"},
  };
  for (const auto& [text, message] : cases) {
    const auto mesh = parse_envoy(text);
    ASSERT_FALSE(mesh) << text;
    EXPECT_THAT(mesh.error().message, testing::HasSubstr(message));
  }
}

}  // namespace
}  // namespace gantry::route_config

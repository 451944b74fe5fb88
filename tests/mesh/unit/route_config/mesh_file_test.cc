#include "route_config/mesh_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/codes.h"

namespace gantry::route_config {
namespace {

using routing::StringMatch;
using testing::HasSubstr;

std::string problems_of(std::string_view text) {
  auto mesh = parse_mesh(text, "mesh.yaml", {{"default", "127.0.0.1:9876"}});
  return mesh ? "" : mesh.error().message;
}

TEST(MeshFile, GivenClustersAndRoutesThenTheyAreRead) {
  const auto mesh = parse_mesh(R"(
clusters:
  blue: ns1:9876;ns2:9876
  green: ns3:9876
routes:
- name: canary
  match:
    topic: {prefix: orders-}
    codes: [SEND_MESSAGE_V2, 10]
    headers: {i: {regex: 'x|y'}}
    source: {address: {prefix: 10.1.}}
  to:
  - {cluster: blue, weight: 90}
  - {cluster: green, weight: 10, subset: {broker: c}}
- name: rest
  to: [{cluster: blue}]
)",
                               "mesh.yaml", {});
  ASSERT_TRUE(mesh) << mesh.error().message;
  EXPECT_EQ(mesh->clusters, (std::vector<NameServers>{{"blue", "ns1:9876;ns2:9876"}, {"green", "ns3:9876"}}));
  ASSERT_EQ(mesh->routes.size(), 2u);
  const routing::Route& canary = mesh->routes[0];
  EXPECT_EQ(canary.match.topic->kind(), StringMatch::Kind::prefix);
  EXPECT_EQ(canary.match.codes, (std::vector<std::int32_t>{routing::kSends, routing::kSends}));
  EXPECT_EQ(canary.match.headers.at(0).name, "i");
  EXPECT_EQ(describe(canary.match.source.at(0)), "prefix 10.1.");
  EXPECT_EQ(canary.destinations.at(1).weight, 10u);
  EXPECT_EQ(canary.destinations.at(1).subset, (routing::Labels{{"broker", "c"}}));
  EXPECT_EQ(mesh->routes[1].destinations.at(0).weight, 1u);
}

TEST(MeshFile, GivenHowMessagesAreSentThenItIsRead) {
  const auto mesh = parse_mesh("routes: [{name: r, balance: least_request, retries: 2, to: [{cluster: default}]}]",
                               "mesh.yaml", {{"default", "127.0.0.1:9876"}});
  ASSERT_TRUE(mesh) << mesh.error().message;
  EXPECT_EQ(mesh->routes[0].sending.balance, routing::Balance::least_request);
  EXPECT_EQ(mesh->routes[0].sending.retries, 2u);
  EXPECT_THAT(problems_of("routes: [{name: r, balance: fair, to: [{cluster: default}]}]"), HasSubstr("round_robin"));
  EXPECT_THAT(problems_of("routes: [{name: r, retries: 9, to: [{cluster: default}]}]"), HasSubstr("5"));
}

TEST(MeshFile, GivenNoClustersThenThoseOfTheOptionsStay) {
  const char* text = "routes: [{name: all, to: [{cluster: default}]}]";
  const auto mesh = parse_mesh(text, "mesh.yaml", {{"default", "127.0.0.1:9876"}});
  ASSERT_TRUE(mesh) << mesh.error().message;
  EXPECT_EQ(mesh->clusters.at(0).cluster, "default");
  EXPECT_THAT(parse_mesh("routes: []", "mesh.yaml", {}).error().message, HasSubstr("expected clusters"));
}

TEST(MeshFile, GivenARouteOfReadersThenNoWeightIsNeeded) {
  const char* text = "routes: [{name: r, match: {codes: [PULL_MESSAGE]}, to: [{cluster: default, weight: 0}]}]";
  EXPECT_TRUE(parse_mesh(text, "mesh.yaml", {{"default", "127.0.0.1:9876"}}));
}

// As it is for a moment while `helm template > FILE` writes it.
TEST(MeshFile, GivenAFileThatIsEmptyThenItIsNoFileOfNoRoutes) {
  EXPECT_THAT(problems_of(""), HasSubstr("the file is empty"));
  EXPECT_THAT(problems_of("# nothing yet\n"), HasSubstr("the file is empty"));
}

TEST(MeshFile, GivenWhatCannotBeThenEachProblemSaysWhereAndWhatIsExpected) {
  const std::pair<const char*, const char*> cases[] = {
      {"clusters: {blue: 'nowhere'}", "mesh.yaml:1: clusters.blue: expected host:port;host:port"},
      {"clusters: {}", "mesh.yaml:1: clusters: expected a mapping of names to name servers"},
      {"routes:\n- name: r\n  to: [{cluster: grean}]", "routes[0]: expected a cluster out of default, got \"grean\""},
      {"routes:\n- name: r\n  to: []", "mesh.yaml:3: routes[0].to"},
      {"routes:\n- to: [{cluster: default}]", "name"},
      {"routes:\n- name: r\n  to: [{cluster: default, weight: -1}]", "weight"},
      {"routes:\n- name: r\n  to: [{cluster: default, weight: 0}]",
       "mesh.yaml:3: routes[0]: expected a weight above 0"},
      {"routes:\n- name: r\n  to: [{cluster: default, subset: {colour: red}}]", "expected broker, cluster or zone"},
      {"routes:\n- name: r\n  match: {codes: [SEND]}\n  to: [{cluster: default}]",
       "expected a request that sends or reads"},
      {"routes:\n- name: r\n  match: {topic: {regex: '('}}\n  to: [{cluster: default}]",
       "mesh.yaml:3: routes[0].match.topic"},
      {"routes:\n- name: r\n  match: {topic: {regexp: a}}\n  to: [{cluster: default}]",
       "one of exact, prefix, suffix and regex"},
      {"routes:\n- {name: r, to: [{cluster: default}]}\n- {name: r, to: [{cluster: default}]}",
       "a second route is called r"},
      {"routes:\n- name: r\n  match: {source: {colour: red}}\n  to: [{cluster: default}]",
       "expected address or identity, got \"colour\""},
      {"route: []", "route"},
      {"routes: [", "mesh.yaml:"},
      {"a: 1\n---\nb: 2", "expected one document"},
  };
  for (const auto& [text, expected] : cases) EXPECT_THAT(problems_of(text), HasSubstr(expected)) << text;
}

}  // namespace
}  // namespace gantry::route_config

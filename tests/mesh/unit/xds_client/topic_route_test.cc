#include "xds_client/topic_route.h"

#include <gmock/gmock.h>

#include "unit/xds_client/responses.h"

namespace gantry::xds_client {
namespace {

using enum xds::Health;

// "a,b:90 c:10"
std::string destinations_text(const routing::Route& rule) {
  Strings parts;
  parts.reserve(rule.destinations.size());
  for (const auto& to : rule.destinations) parts.push_back(fmt::format("{}:{}", fmt::join(to.brokers, ","), to.weight));
  return fmt::to_string(fmt::join(parts, " "));
}

xds::Endpoint slave_of(const std::string& name) {
  xds::Endpoint slave = broker(name);
  slave.broker_id = 1;
  return slave;
}

TEST(TopicRouteTest, SelectsBrokersForSendsAndReads) {
  struct Case {
    std::vector<xds::Locality> localities;
    std::string sends, reads;
    xds::Route route{};
    xds::Cluster cluster{};
  };
  const xds::Endpoint a = broker("a"), b = broker("b");
  const std::vector<Case> cases{
      {{{.endpoints = {a}}, {.endpoints = {b}}}, "a,b:1", "a,b:1"},
      {{{.endpoints = {broker("a", 4), broker("b", 2)}}}, "b:1 a:0", "a:1"},
      {{{.endpoints = {broker("a", 4), b}}}, "b:1", "a,b:1", {}, {.sending = {.retries = 1}}},
      {{{.endpoints = {a, broker("b", 6, draining)}}}, "a:1", "a,b:1"},
      {{{.endpoints = {a, broker("b", 6, unhealthy), broker("c", 6, timeout)}}}, "a:1 b,c:0", "a:1"},
      {{{.endpoints = {a, broker("b", 6, degraded)}}}, "a:1", "a,b:1"},
      {{{.endpoints = {broker("b", 6, degraded)}}}, "b:1", "b:1"},
      {{{.endpoints = {a, slave_of("b")}}}, "a:1 b:0", "a,b:1"},
      {{{.weight = 90, .endpoints = {a}}, {.weight = 10, .endpoints = {b}}}, "a:90 b:10", "a,b:1"},
      {{{.weight = 5, .endpoints = {a}}, {.endpoints = {b}}}, "a:5 b:0", "a,b:1"},
      {{{.endpoints = {a}}, {.priority = 1, .endpoints = {b}}}, "a:1", "a,b:1"},
      {{{.endpoints = {broker("a", 4)}}, {.priority = 1, .endpoints = {b}}}, "b:1 a:0", "a,b:1"},
      {{{.endpoints = {a, b}}}, "b:1", "b:1", {.metadata_match = {{"broker_name", "b"}}}},
      {{{.endpoints = {a}}}, "", "a:1", {.match = {.codes = {routing::kReads}}}},
      {{{.endpoints = {a, broker("b", 4)}}}, "a:1 b:0 :0", "a,b:1", {}, {.order_topic_conf = "a:4;b:4"}},
      {{}, "", ""},
  };
  for (const Case& one : cases) {
    SCOPED_TRACE(&one - cases.data());
    const xds::LoadAssignment endpoints{"c", one.localities};
    const TopicRoute topic = build_topic_route(std::array{ResolvedRoute{&one.route, &one.cluster, &endpoints}});
    EXPECT_EQ(destinations_text(topic.rule_for({"t", routing::kSends, {}, {}})), one.sends);
    EXPECT_EQ(destinations_text(topic.rule_for({"t", routing::kReads, {}, {}})), one.reads);
  }
}

TEST(TopicRouteTest, KeepsAnUnhealthyAddressOnlyIfTheBrokerHasNoOther) {
  const Brokers brokers =
      brokers_of({"c", {{.endpoints = {broker("a", 6, unhealthy), slave_of("a"), broker("b", 6, unhealthy)}}}});
  EXPECT_THAT(brokers.at("a").broker_addrs, testing::ElementsAre(testing::Key(1)));
  EXPECT_THAT(brokers.at("b").broker_addrs, testing::ElementsAre(testing::Key(0)));
}

}  // namespace
}  // namespace gantry::xds_client

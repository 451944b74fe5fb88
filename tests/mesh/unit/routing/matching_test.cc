// Header matchers, Envoy's conditions, and destinations that name their brokers.
#include <gtest/gtest.h>

#include "routing/announcement.h"
#include "routing/envoy_match.h"

namespace gantry::routing {
namespace {

StringMatch exactly(const char* text, bool ignore_case = false) {
  return StringMatch::create(StringMatch::Kind::exact, text, ignore_case).value();
}

TEST(HeaderMatcher, FollowsEnvoysRules) {
  const struct {
    NamedMatch match;
    const char* description;
    std::optional<std::string_view> accepted, rejected;
  } cases[] = {
      {{"h", Presence{true}}, "present", "", std::nullopt},
      {{"h", Presence{true}, true}, "absent", std::nullopt, "x"},
      {{"h", IntegerRange{10, 20}}, "from 10 to below 20", "10", "20"},
      {{"h", IntegerRange{10, 20}, true}, "not from 10 to below 20", "ten", "19"},
      {{"h", exactly("Prod", true)}, "prod (any case)", "PROD", "test"},
      {{"h", exactly("prod"), true}, "not prod", "Prod", std::nullopt},
      {{"h", exactly("prod"), true, true}, "not prod", std::nullopt, "prod"},
  };
  for (const auto& one : cases) {
    EXPECT_EQ(describe(one.match), one.description);
    EXPECT_TRUE(one.match.matches(one.accepted)) << one.description;
    EXPECT_FALSE(one.match.matches(one.rejected)) << one.description;
  }
}

TEST(EnvoyCondition, ACodeSelectsSendsOrReads) {
  const std::pair<const char*, std::vector<std::int32_t>> cases[] = {
      {"10", {kSends}}, {"310", {kSends}}, {"11", {kReads}}, {"50", {kReads}}, {"105", {}}};
  for (const auto& [code, expected] : cases) {
    Match match;
    EXPECT_TRUE(add_envoy_header(match, {"Code", exactly(code)})) << code;
    EXPECT_EQ(match.codes, expected) << code;
    EXPECT_TRUE(match.headers.empty());
  }
}

TEST(EnvoyCondition, RejectsCodesThatNoRoutedRequestHas) {
  Match match;
  EXPECT_FALSE(add_envoy_header(match, {"code", exactly("200051")}));
  EXPECT_TRUE(add_envoy_header(match, {"code", exactly("310")}));
  EXPECT_FALSE(add_envoy_header(match, {"code", exactly("11")}));
}

TEST(EnvoyCondition, KeepsOtherHeaders) {
  Match match;
  EXPECT_TRUE(add_envoy_header(match, {"queueId", exactly("11")}));
  EXPECT_EQ(match.headers.size(), 1u);
  EXPECT_TRUE(match.codes.empty());
}

TEST(EnvoyCondition, TranslatesMetadataKeys) {
  EXPECT_EQ(label_of_envoy_key("broker_name").value_or(""), "broker");
  EXPECT_EQ(label_of_envoy_key("cluster_name").value_or(""), "cluster");
  EXPECT_EQ(label_of_envoy_key("zone").value_or(""), "zone");
  EXPECT_FALSE(label_of_envoy_key("rack"));
}

TEST(NamedBrokers, NarrowADestination) {
  const Destination destination{"east", 1, {}, {"broker-a", "broker-c"}};
  EXPECT_TRUE(is_of(destination, "east", {{"broker", "broker-c"}}));
  EXPECT_FALSE(is_of(destination, "east", {{"broker", "broker-b"}}));
  EXPECT_FALSE(is_of(destination, "east", {}));
}

TEST(ClosedTopic, IsStillAnnounced) { EXPECT_EQ(announce({Queues{"east", {}, 0, 0}}, nullptr, nullptr).size(), 1u); }

}  // namespace
}  // namespace gantry::routing

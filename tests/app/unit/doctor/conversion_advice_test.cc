#include "doctor/conversion_advice.h"

#include <gtest/gtest.h>

namespace gantry::doctor {
namespace {

TEST(ConversionAdvice, FailsIfTheCheckObjectsToABroker) {
  const std::pair<pull_via_pop::BrokerFacts, bool> cases[] = {
      {{"b", 479, ""}, false},
      {{"b", 513, "popConsumerKVServiceEnable=true"}, false},
      {{"b", 513, "popConsumerKVServiceEnable=true", true}, true},
  };
  for (const auto& [broker, fails] : cases) {
    Findings findings;
    advise_on_pop_modes(broker, queueing::DeclaredOrder::unset, findings);
    EXPECT_EQ(findings.failed(), fails) << *broker.settings;
  }
}

TEST(ConversionAdvice, WarnsOfClientsThatNameNoBroker) {
  const struct {
    const char* language;
    std::int32_t version;
    std::size_t warnings;
  } cases[] = {{"GO", 317, 1}, {"JAVA", 401, 1}, {"JAVA", 409, 0}, {"JAVA", 413, 1}, {"JAVA", 441, 0}};
  for (const auto& one : cases) {
    wire::ConsumerConnection group;
    wire::Connection& client = group.connection_set.emplace_back();
    client.language = one.language;
    client.version = one.version;
    Findings findings;
    advise_on_unnamed_broker(group, findings);
    EXPECT_EQ(findings.list().size(), one.warnings) << one.language << " " << one.version;
  }
}

TEST(ConversionAdvice, FailsForUnknownConsumersAndForAssignedQueues) {
  const auto fails = [](const std::optional<wire::ConsumerRunningInfo>& report) {
    Findings findings;
    advise_on_consumer({}, {}, report, {}, findings);
    return findings.failed();
  };
  wire::ConsumerRunningInfo lite;
  lite.properties["pullThreadNums"] = "20";
  EXPECT_TRUE(fails(std::nullopt));
  EXPECT_TRUE(fails(lite));
  lite.subscription_set.emplace_back();
  EXPECT_FALSE(fails(lite));
}

}  // namespace
}  // namespace gantry::doctor

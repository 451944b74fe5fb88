#include <gtest/gtest.h>

#include "exporter/readings.h"

namespace gantry::exporter {
namespace {

TEST(FactsOfAPair, APopRetryTopicShowsTheModeEvenIfItsOffsetsWereNotRead) {
  BrokerFacts broker;
  broker.topics["orders"];
  const auto uses_pop = [&] { return facts_at(broker, "orders", "billing").profile.pop; };
  broker.topics["%RETRY%billing"];
  broker.topics["%RETRY%billing_orders"];
  EXPECT_FALSE(uses_pop()) << "it may be the retry topic of the group billing_orders";
  broker.committed.emplace()["%RETRY%billing_orders@billing"][0] = 0;
  EXPECT_TRUE(uses_pop());
  broker.committed.reset();
  broker.topics["%RETRY%billing+orders"];
  EXPECT_TRUE(uses_pop());
}

}  // namespace
}  // namespace gantry::exporter

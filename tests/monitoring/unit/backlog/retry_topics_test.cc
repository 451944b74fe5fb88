#include "backlog/retry_topics.h"

#include <gtest/gtest.h>

#include <limits>
#include <vector>

namespace gantry::lag {
namespace {

TEST(RetryTopics, TheFirstNamingOfPopIsAnotherGroupsWithoutACommit) {
  const auto [classic, v1, v2] = retry_topics("orders", "billing");
  EXPECT_EQ(classic.name + " " + v1.name + " " + v2.name, "%RETRY%billing %RETRY%billing_orders %RETRY%billing+orders");
  const std::vector<RetryQueue> uncommitted{{{0, 2, 10}, std::nullopt}};
  EXPECT_EQ(pending_retries(classic, uncommitted), 8);
  EXPECT_EQ(pending_retries(v2, uncommitted), 8);
  EXPECT_EQ(pending_retries(v1, uncommitted), std::nullopt);
  const std::vector<RetryQueue> mixed{{{0, 0, 10}, 7}, {{1, 0, 5}, std::nullopt}};
  EXPECT_EQ(pending_retries(v1, mixed), 3);
  EXPECT_EQ(pending_retries(v2, mixed), 8);
}

TEST(RetryTopics, OnlyTheClassicOneIsSharedAndOnlyTheOthersShowPop) {
  const auto [classic, v1, v2] = retry_topics("orders", "billing");
  Retries retries;
  add_retries(retries, classic, 0);
  EXPECT_FALSE(retries.pop);
  EXPECT_EQ(inflow_of(retries), Inflow::closed);
  add_retries(retries, v1, 1);
  EXPECT_TRUE(retries.pop);
  EXPECT_EQ(inflow_of(retries), Inflow::open);
  add_retries(retries, classic, 4);
  EXPECT_EQ(retries.messages, 5);
  EXPECT_EQ(retries.group, (GroupRetries{4, 4}));
  add_retries(retries, v2, std::numeric_limits<std::int64_t>::max());
  EXPECT_EQ(retries.messages, std::numeric_limits<std::int64_t>::max());
  EXPECT_EQ(inflow_of(fail(Errc::timeout, "late")), Inflow::unknown);
}

}  // namespace
}  // namespace gantry::lag

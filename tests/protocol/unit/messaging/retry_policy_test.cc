#include "messaging/retry_policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <vector>

#include "messaging/client_settings.h"

namespace gantry::messaging {
namespace {

using testing::ElementsAre;

wire::GroupRetryPolicy backoff_of(std::int64_t first_ms, std::int64_t max_ms, std::int32_t factor) {
  return {.exponential_retry_policy = wire::ExponentialRetryPolicy{first_ms, max_ms, factor}, .type = "EXPONENTIAL"};
}

wire::GroupRetryPolicy delays_of(std::vector<std::int64_t> delays_ms) {
  wire::CustomizedRetryPolicy delays;
  delays.next = std::move(delays_ms);
  return {.customized_retry_policy = std::move(delays)};
}

v2::RetryPolicy stated_policy(const wire::GroupRetryPolicy& of_group) {
  wire::SubscriptionGroupConfig group;
  group.group_retry_policy = of_group;
  return consumer_settings({}, group).backoff_policy();
}

v2::RetryPolicy policy_for(std::string_view language, std::string_view version,
                           const wire::GroupRetryPolicy& of_group) {
  v2::RetryPolicy policy = stated_policy(of_group);
  adapt_retry_policy(policy, language, version);
  EXPECT_EQ(policy.max_attempts(), 17);
  return policy;
}

std::vector<std::int64_t> python_delays_s(const wire::GroupRetryPolicy& of_group) {
  const v2::RetryPolicy policy = policy_for("PYTHON", "5.1.2", of_group);
  std::vector<std::int64_t> delays;
  for (const v2::Time& delay : policy.customized_backoff().next()) delays.push_back(delay.seconds());
  return delays;
}

// As Node 1.0.8 computes them.
std::vector<std::int64_t> node_delays_ms(const wire::GroupRetryPolicy& of_group, int retries) {
  const v2::ExponentialBackoff backoff = policy_for(kNodeLanguage, "1.0.8", of_group).exponential_backoff();
  std::vector<std::int64_t> delays(static_cast<std::size_t>(retries));
  auto delay = static_cast<double>(backoff.initial().seconds());
  for (std::int64_t& rounded : delays) {
    rounded = std::min<std::int64_t>(std::llround(delay), backoff.max().seconds());
    delay *= backoff.multiplier();
  }
  return delays;
}

TEST(RetryPolicy, PythonGetsABackoffAsAListOfWholeSeconds) {
  EXPECT_THAT(python_delays_s(backoff_of(1'000, 20'000, 2)), ElementsAre(1, 2, 4, 8, 16, 20));
  EXPECT_THAT(python_delays_s(backoff_of(100, 2'500, 4)), ElementsAre(1, 1, 2, 3));
  EXPECT_THAT(python_delays_s(backoff_of(5'000, 60'000, 1)), ElementsAre(5));
  EXPECT_THAT(python_delays_s(backoff_of(5'000, 2'000, 2)), ElementsAre(2));
  EXPECT_THAT(python_delays_s(backoff_of(0, 2'000, 0)), ElementsAre(0));
  EXPECT_THAT(python_delays_s(delays_of({7'000, 3'000})), ElementsAre(7, 3));
}

TEST(RetryPolicy, TheTestedNodeVersionGetsMilliseconds) {
  EXPECT_THAT(node_delays_ms(backoff_of(1'000, 5'000, 2), 4), ElementsAre(1'000, 2'000, 4'000, 5'000));
  EXPECT_THAT(node_delays_ms(backoff_of(250, 1'000, 3), 3), ElementsAre(250, 750, 1'000));
  EXPECT_THAT(node_delays_ms(delays_of({3'000}), 2), ElementsAre(3'000, 3'000));
  EXPECT_THAT(node_delays_ms(delays_of({1'000, 600'000}), 3), ElementsAre(1'000, 600'000, 600'000));
  EXPECT_THAT(node_delays_ms(delays_of({1'000, 2'000, 9'000, 1'000}), 4), ElementsAre(1'000, 3'000, 9'000, 9'000));
}

TEST(RetryPolicy, NodesDefaultDelaysAddUpToThoseOfOtherClients) {
  constexpr double kListedMs = 6'346'000;  // The first 16 default delays.
  double total_ms = 0;
  for (const std::int64_t delay_ms : node_delays_ms({}, 16)) total_ms += static_cast<double>(delay_ms);
  EXPECT_NEAR(total_ms, kListedMs, 0.03 * kListedMs);
}

TEST(RetryPolicy, OtherNodeVersionsKeepTheProtocolsUnit) {
  for (const std::string_view version : {"1.0.9", "1.0.80", ""}) {
    const v2::ExponentialBackoff backoff = policy_for(kNodeLanguage, version, {}).exponential_backoff();
    EXPECT_EQ(to_ms(backoff.initial()), 1'000);
    EXPECT_EQ(to_ms(backoff.max()), 7'200'000);
    EXPECT_EQ(backoff.multiplier(), 2);
  }
}

TEST(RetryPolicy, JavaAndGoGetTheGroupsPolicy) {
  for (const std::string_view language : {"JAVA", "GOLANG"}) {
    for (const wire::GroupRetryPolicy& policy : {backoff_of(100, 5'000, 2), delays_of({1'500, 3'000})})
      EXPECT_EQ(policy_for(language, "1.0.8", policy).SerializeAsString(), stated_policy(policy).SerializeAsString());
  }
}

}  // namespace
}  // namespace gantry::messaging

#include "lag/lite_groups.h"

#include <gtest/gtest.h>

namespace gantry::lag {
namespace {

TEST(LiteLag, TheAgeIsKnownOnlyIfEveryLaggingLiteTopicIsListed) {
  wire::LiteGroupInfo info{.largest = {{9'000, 3, "a"}, {4'000, 2, "b"}}, .lag = 5};
  EXPECT_EQ(lite_lag_of("broker-a", info, {}, 10'000).queue.oldest_age_ms, 6'000);
  info.lag = 6;
  const LiteLag partly_listed = lite_lag_of("broker-a", info, {}, 10'000);
  EXPECT_EQ(partly_listed.queue.lag, 6);
  EXPECT_EQ(partly_listed.queue.oldest_age_ms, std::nullopt);
  info.lag = -1;
  EXPECT_EQ(lite_lag_of("broker-a", info, {}, 10'000).queue.lag, std::nullopt);
}

}  // namespace
}  // namespace gantry::lag

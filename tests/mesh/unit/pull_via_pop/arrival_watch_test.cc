#include "pull_via_pop/arrival_watch.h"

#include <gtest/gtest.h>

#include "wire/codes.h"

namespace gantry::pull_via_pop {
namespace {

TEST(ArrivalWatch, ABusyConsumersWaitEndsFirstWhereTheLastOneIsWoken) {
  ArrivalWatch watch;
  watch.on_broker_version(wire::kVersion5_3_2);
  EXPECT_EQ(watch.wait_ms(16, 0), 750);
  EXPECT_EQ(watch.wait_ms(16, 0.5), 562);
  EXPECT_EQ(watch.wait_ms(16, 1.5), 375);
}

// These brokers wake the wait that ends first, so a shorter one would attract the messages.
TEST(ArrivalWatch, AllConsumersWaitEquallyLongAtOlderAndUnknownBrokers) {
  ArrivalWatch watch;
  EXPECT_EQ(watch.wait_ms(16, 1), 750);
  watch.on_broker_version(wire::kVersion5_2_0);
  EXPECT_EQ(watch.wait_ms(16, 1), 750);
}

}  // namespace
}  // namespace gantry::pull_via_pop

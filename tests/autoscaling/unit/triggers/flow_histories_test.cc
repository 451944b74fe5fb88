#include <gtest/gtest.h>

#include "triggers/delay_trigger.h"

namespace gantry::triggers {
namespace {

TEST(FlowHistories, EndADayAfterTheirLastReading) {
  constexpr std::int64_t kDayMs = 86'400'000;
  FlowHistories histories;
  histories.find_or_add("former", {}, 0).record_key = "known";
  histories.find_or_add("paused", {}, 60'000).record_key = "known";
  histories.forget_idle(kDayMs);
  EXPECT_EQ(histories.find_or_add("former", {}, kDayMs).record_key, "");
  EXPECT_EQ(histories.find_or_add("paused", {}, kDayMs).record_key, "known");
}

}  // namespace
}  // namespace gantry::triggers

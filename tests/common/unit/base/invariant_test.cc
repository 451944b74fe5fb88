#include "base/invariant.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <string>

namespace gantry {
namespace {

TEST(Invariant, OneThatHoldsIsNotCounted) {
  const auto before = internal_error_count();
  EXPECT_TRUE(invariant(true, "the sum is right"));
  EXPECT_EQ(internal_error_count(), before);
}

TEST(InvariantDeathTest, ABrokenOneAbortsAndNamesItsPlace) {
  EXPECT_DEATH(invariant(false, "the sum is right"), "internal error at .*invariant_test.cc:[0-9]+: the sum is right");
}

TEST(Invariant, AnExpectedFailureIsCounted) {
  const ExpectedInternalErrors expected;
  EXPECT_FALSE(invariant(false, "the sum is right"));
  EXPECT_EQ(expected.count(), 1);
}

void fail_a_thousand_times_in_production() {
  static int lines = 0;
  const auto before = internal_error_count();
  survive_internal_errors([](std::string_view /*line*/) { ++lines; });
  for (int i = 0; i < 1'000; ++i) invariant(false, "the sum is right");
  const std::string result =
      std::to_string(internal_error_count() - before) + " in " + std::to_string(lines) + " lines";
  (void)std::fputs(result.c_str(), stderr);
  std::_Exit(0);
}

TEST(InvariantDeathTest, InProductionEveryFailureIsCountedAndFewAreLogged) {
  EXPECT_EXIT(fail_a_thousand_times_in_production(), testing::ExitedWithCode(0), "1000 in 10 lines");
}

}  // namespace
}  // namespace gantry

#include "base/duration.h"

#include <gtest/gtest.h>

namespace gantry {
namespace {

TEST(Duration, TextHasAFittingUnit) {
  for (const auto& [seconds, text] : {std::pair(90, "90 s"), {1'800, "30 min"}, {5'400, "1.5 h"}, {604'800, "7 d"}})
    EXPECT_EQ(duration_text(seconds), text);
}

}  // namespace
}  // namespace gantry

#include "base/list_text.h"

#include <gtest/gtest.h>

#include <vector>

namespace gantry {
namespace {

TEST(ListText, CountsTheNamesBeyondTheLimit) {
  const std::vector<std::string> names{"a", "b", "c"};
  EXPECT_EQ(list_text(names, 3), "a, b, c");
  EXPECT_EQ(list_text(names, 2), "a, b and 1 more");
  EXPECT_EQ(list_text(std::vector<std::string>{}), "");
}

}  // namespace
}  // namespace gantry

#include "base/utf8.h"

#include <gtest/gtest.h>

namespace gantry {
namespace {

TEST(Utf8, RemovesOnlyLeadingByteOrderMarks) {
  const std::string mark = "\xEF\xBB\xBF";
  EXPECT_EQ(without_byte_order_marks("key"), "key");
  EXPECT_EQ(without_byte_order_marks(mark), "");
  EXPECT_EQ(without_byte_order_marks(mark + mark + "key" + mark), "key" + mark);
  EXPECT_EQ(without_byte_order_marks("\xEF\xBB"), "\xEF\xBB");
}

}  // namespace
}  // namespace gantry

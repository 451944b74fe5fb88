#include "base/text_encoding.h"

#include <gtest/gtest.h>

namespace gantry {
namespace {

using namespace std::string_view_literals;

TEST(TextEncodingTest, Utf16KeepsCharactersBeyondTheBasicPlane) {
  EXPECT_EQ(decode_text("\xFF\xFE\x61\x00\x3D\xD8\xE6\xDC"sv), "a\U0001F4E6");
  EXPECT_EQ(decode_text("\xFE\xFF\x00\x61\xD8\x3D\xDC\xE6"sv), "a\U0001F4E6");
}

TEST(TextEncodingTest, BrokenUtf16IsMarkedAndOtherBytesStay) {
  EXPECT_EQ(decode_text("\xFF\xFE\xE6\xDC\x61\x00\x62"sv), "\uFFFDa\uFFFD");
  EXPECT_EQ(decode_text("\xEF\xBB\xBF\xE9t\xE9"), "\xE9t\xE9");
}

}  // namespace
}  // namespace gantry

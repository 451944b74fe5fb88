#include "wire/key_file.h"

#include <gtest/gtest.h>

namespace gantry::wire {
namespace {

TEST(KeyFile, IgnoresAByteOrderMarkCommentsAndBlanks) {
  const auto lines = parse_key_file(
                         "\xEF\xBB\xBF"
                         "app : se:cret \r\n\n# old:key\nadmin:other",
                         "keys:")
                         .value();
  ASSERT_EQ(lines.size(), 2);
  EXPECT_EQ(lines[0].keys.access_key, "app");
  EXPECT_EQ(lines[0].keys.secret_key, "se:cret");
  EXPECT_EQ(lines[1].number, 4);
  EXPECT_EQ(parse_key_file("a:b\nhunter2", "keys:").error().message, "keys:2: expected ACCESS_KEY:SECRET_KEY");
}

}  // namespace
}  // namespace gantry::wire

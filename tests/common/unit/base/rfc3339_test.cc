#include "base/rfc3339.h"

#include <gtest/gtest.h>

namespace gantry {
namespace {

TEST(Rfc3339, ReadsOffsetsAndFractionsAndWritesUtc) {
  EXPECT_EQ(parse_rfc3339_ms("1970-01-02T08:00:01.5+08:00"), 86'401'500);
  EXPECT_EQ(rfc3339_text(86'401'500), "1970-01-02T00:00:01Z");
  for (const char* text : {"", "2026-02-31T12:00:00Z", "2026-01-31T12:00:00", "2026-01-31"})
    EXPECT_EQ(parse_rfc3339_ms(text), std::nullopt) << text;
}

}  // namespace
}  // namespace gantry

#include "init/discovery/json_items.h"

#include <gtest/gtest.h>

#include <sstream>

namespace gantry::init {
namespace {

Result<std::string> kinds_in(const std::string& text) {
  std::istringstream input(text);
  std::string kinds;
  const auto read = read_json_items(input, [&](boost::json::object& item) {
    kinds += item.at("kind").as_string();
    return Result<void>();
  });
  if (!read) return std::unexpected(read.error());
  return kinds;
}

constexpr std::string_view kList =
    R"({"n": 12, "items": [{"kind": "a", "items": [1]} , {"kind": "\u0062"}], "ok": true})";

TEST(ReadJsonItems, TheEndOfItsBufferMayFallAnywhere) {
  constexpr std::size_t kBufferBytes = 64 << 10;
  const std::string text = std::string(kList) + R"({"kind": "c"}[{"kind": "d"}]{"items": null})";
  for (std::size_t cut = 0; cut <= text.size(); ++cut)
    EXPECT_EQ(kinds_in(std::string(kBufferBytes - cut, ' ') + text).value_or("failed"), "abcd") << cut;
}

TEST(ReadJsonItems, TheEndOfItsBufferMaySplitASurrogatePairOfUtf16) {
  constexpr std::size_t kBufferUnits = 32 << 10;
  const std::u16string object = u"{\"kind\": \"\u00e4\U0001F600\"}";
  for (const bool is_big_endian : {false, true}) {
    for (std::size_t cut = 1; cut <= object.size() + 1; ++cut) {
      std::string bytes;
      for (const char16_t unit : u"\uFEFF" + std::u16string(kBufferUnits - cut, u' ') + object) {
        const auto high = static_cast<char>(unit >> 8U), low = static_cast<char>(unit & 0xFFU);
        bytes += is_big_endian ? std::string{high, low} : std::string{low, high};
      }
      EXPECT_EQ(kinds_in(bytes).value_or("failed"), "\u00e4\U0001F600") << is_big_endian << " " << cut;
    }
  }
}

TEST(ReadJsonItems, ATruncatedListIsAnError) {
  for (std::size_t size = 0; size < kList.size(); ++size)
    EXPECT_FALSE(kinds_in(std::string(kList.substr(0, size)))) << size;
}

}  // namespace
}  // namespace gantry::init

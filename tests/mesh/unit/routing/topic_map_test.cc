#include "routing/topic_map.h"

#include <gtest/gtest.h>

#include <string>

namespace gantry::routing {
namespace {

using TopicNumbers = TopicMap<std::size_t>;

TEST(TopicMap, StaysSmallWhileTopicsComeAndGo) {
  TopicNumbers map(65'536);
  map.insert("busy", 0) = 7;
  for (std::int64_t step = 0; step < 10'000; ++step) {
    const std::int64_t now_ms = step * 2'000;
    map.insert(std::to_string(step), now_ms);
    ASSERT_NE(map.use("busy", now_ms), nullptr);
    ASSERT_LE(map.size(), TopicNumbers::kEntriesKept);
  }
  EXPECT_EQ(*map.find("busy"), 7U);
  EXPECT_EQ(map.find("0"), nullptr);
}

TEST(TopicMap, ASmallMapKeepsIdleTopics) {
  TopicNumbers map(65'536);
  map.insert("idle", 0);
  map.insert("new", 10 * TopicNumbers::kIdleMs);
  EXPECT_NE(map.find("idle"), nullptr);
}

TEST(TopicMap, AFullMapEvictsOneEntryForANewOne) {
  TopicNumbers map(4);
  for (std::size_t number = 0; number < 100; ++number) {
    map.insert(std::to_string(number), 0) = number;
    ASSERT_EQ(*map.find(std::to_string(number)), number);
  }
  EXPECT_EQ(map.size(), 4U);
}

}  // namespace
}  // namespace gantry::routing

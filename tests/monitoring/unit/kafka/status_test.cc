#include <gmock/gmock.h>

#include "kafka/groups/group_status.h"
#include "kafka/model/topic_pattern.h"

namespace gantry::kafka {
namespace {

TEST(KafkaGroupStatus, FollowsFromHowLongRecordsWait) {
  struct Case {
    const char* what;
    std::vector<std::pair<std::int64_t, std::int64_t>> offsets;  // the commit and the log end, every 30 s
    const char* statuses;
    std::size_t members = 1;
  };
  const std::vector<Case> cases{
      {"idle", {{5, 5}, {5, 5}, {5, 5}, {5, 5}}, "ok ok ok ok ", 0},
      {"a sawtooth", {{0, 90}, {100, 190}, {200, 290}, {300, 390}}, "? ok ok ok "},
      {"a burst after a pause", {{5, 5}, {5, 5}, {5, 5}, {5, 9}, {9, 9}}, "ok ok ok ok ok "},
      {"too slow", {{0, 90}, {40, 190}, {80, 290}, {120, 390}, {160, 490}, {490, 490}}, "? ? behind behind behind ok "},
      {"stuck", {{5, 5}, {5, 9}, {5, 9}, {5, 9}, {6, 9}}, "ok ok ok stalled behind "},
      {"without members", {{5, 9}, {5, 9}, {5, 9}}, "? ? stopped ", 0},
      {"unknown lag", {{5, 5}, {9, 5}}, "ok ? "},
  };
  for (const Case& c : cases) {
    StatusTracker tracker;
    Clock::time_point now{};
    std::string statuses;
    for (const auto& [committed, end] : c.offsets) {
      GroupLag group{"g", {{.partition = {"t", 0}, .committed = committed, .log_end = end}}};
      group.description->members.resize(c.members);
      compute_lag(group.partitions[0]);
      const auto status = tracker.update(group, std::chrono::seconds(60), now += std::chrono::seconds(30));
      statuses += std::string(status ? to_string(*status) : "?") + " ";
    }
    EXPECT_EQ(statuses, c.statuses) << c.what;
  }
}

TEST(KafkaGroupStatus, IgnoresOldRecordsThatAMemberPassedOver) {
  StatusTracker tracker;
  Clock::time_point now{};
  const auto status = [&](std::int64_t end) {
    GroupLag group{"g",
                   {{.partition = {"t", 0}, .committed = 7, .log_end = 7},
                    {.partition = {"t", 1}, .never_committed = true, .log_end = end}},
                   GroupDescription{false, {{"a", "", false, {{"t", 0}, {"t", 1}}}}}};
    std::ranges::for_each(group.partitions, compute_lag);
    return tracker.update(group, std::chrono::seconds(60), now += std::chrono::seconds(40));
  };
  for (int reading = 0; reading < 4; ++reading) EXPECT_EQ(status(5'000), GroupStatus::ok);
  EXPECT_EQ(status(5'001), std::nullopt);
  EXPECT_EQ(status(5'001), GroupStatus::stalled);
}

TEST(KafkaTopicPattern, MatchesWholeNamesUpToALimit) {
  ClusterMetadata metadata;
  metadata.topics = {{"__consumer_offsets", {}}, {"orders", {}}, {"orders-eu", {}}};
  EXPECT_THAT(matching_topics("orders", metadata).value(), testing::ElementsAre("orders"));
  EXPECT_THAT(matching_topics(".*", metadata).value(), testing::ElementsAre("orders", "orders-eu"));
  EXPECT_EQ(matching_topics("eu", metadata).error().code, Errc::not_found);
  for (std::size_t i = 0; i < kPatternMatchesMax; ++i) metadata.topics[std::to_string(i)] = {};
  EXPECT_EQ(matching_topics("[0-9]+", metadata).value().size(), kPatternMatchesMax);
  EXPECT_EQ(matching_topics(".*", metadata).error().code, Errc::resource_exhausted);
  EXPECT_FALSE(check_topic_pattern("*"));
}

}  // namespace
}  // namespace gantry::kafka

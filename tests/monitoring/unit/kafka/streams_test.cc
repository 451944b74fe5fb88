#include <gmock/gmock.h>

#include "kafka/groups/group_lag.h"

namespace gantry::kafka {
namespace {

constexpr std::int64_t kNoRebalance = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kProbeAtMs = 1'800'000'000'000;

std::string big_endian(std::uint64_t value, int size) {
  std::string bytes;
  while (size-- > 0) bytes += static_cast<char>(value >> (8 * size));
  return bytes;
}

struct AssignedTopic {
  std::string name;
  int subtopology;
  std::vector<int> ids;
};

// `topics` must be sorted by name. Kafka may list them in any order, so they are written in reverse.
std::string assignment_of(const std::vector<AssignedTopic>& topics, std::int64_t rebalance_at_ms = kNoRebalance,
                          int version = 11) {
  std::string partitions;
  std::string tasks;
  std::size_t count = 0;
  for (const AssignedTopic& topic : topics) {
    std::string listed = big_endian(topic.name.size(), 2) + topic.name + big_endian(topic.ids.size(), 4);
    for (const int id : topic.ids) {
      listed += big_endian(id, 4);
      tasks += big_endian(topic.subtopology, 4) + big_endian(id, 4) + (version >= 10 ? big_endian(0, 4) : "");
      ++count;
    }
    partitions.insert(0, listed);
  }
  const std::string info = big_endian(version, 4) + big_endian(version, 4) + big_endian(count, 4) + tasks +
                           std::string(20, '\0') + big_endian(rebalance_at_ms, 8);
  return big_endian(3, 2) + big_endian(topics.size(), 4) + partitions + big_endian(info.size(), 4) + info;
}

TEST(StreamsLayout, NamesTheSubtopologyOfEachTopic) {
  for (const int version : {7, 11}) {
    const std::vector members{
        assignment_of({{"a", 1, {0, 1}}, {"b", 0, {0}}, {"c", 1, {0, 1}}}, kNoRebalance, version)};
    EXPECT_EQ(parse_streams_layout(members).value().subtopology_of,
              (std::map<std::string, std::int32_t>{{"a", 1}, {"b", 0}, {"c", 1}}));
  }
}

TEST(StreamsLayout, IsUnknownForANewerOrTruncatedAssignment) {
  const std::string whole = assignment_of({{"a", 0, {0}}});
  EXPECT_FALSE(parse_streams_layout(std::vector{assignment_of({{"a", 0, {0}}}, kNoRebalance, 12)}));
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(parse_streams_layout(std::vector{whole.substr(0, size)})) << size;
}

TEST(StreamsLayout, WaitsForAProbingRebalanceOnlyWhileActiveTasksHaveToMove) {
  const auto probe_of = [](const std::vector<AssignedTopic>& first, const std::vector<AssignedTopic>& second,
                           std::int64_t at_ms) {
    return parse_streams_layout(std::vector{assignment_of(first, at_ms), assignment_of(second)})
        .value()
        .probing_rebalance_at_ms;
  };
  EXPECT_EQ(probe_of({{"a", 0, {0, 1}}}, {}, kProbeAtMs), kProbeAtMs);
  EXPECT_EQ(probe_of({{"a", 0, {0, 1}}}, {{"b", 1, {0, 1}}}, kProbeAtMs), kProbeAtMs);
  EXPECT_EQ(probe_of({{"a", 0, {0, 1}}}, {{"a", 0, {2}}}, kProbeAtMs), std::nullopt);
  EXPECT_EQ(probe_of({{"a", 0, {0, 1}}}, {}, kNoRebalance), std::nullopt);
  EXPECT_EQ(probe_of({{"a", 0, {0, 1}}}, {}, 0), std::nullopt);
}

TEST(StreamsReadings, TellInputFromRepartitionTopicsAndCountIdleMembers) {
  GroupLag group{"app", {{{"app-x-repartition", 0}}, {{"app-y-repartition", 0}}, {{"in", 0}}, {{"more", 0}}}, {}};
  group.description->members = {{"a", "", false, {{"in", 0}}}, {"b", "", false, {}}};
  const auto task_groups = [&] {
    std::string text;
    for (const lag::LagReading& topic : to_topic_readings(group))
      text += fmt::format("{}{} ", topic.task_group, topic.internal ? "i" : "");
    return text;
  };
  EXPECT_EQ(task_groups(), "0i 1i 2 3 ") << "without a layout, no topics are taken to share their tasks";
  group.streams = {{{"app-x-repartition", 1}, {"app-y-repartition", 1}, {"in", 0}, {"more", 2}}, kProbeAtMs};
  EXPECT_EQ(task_groups(), "1i 1i 0 2 ");
  EXPECT_EQ(to_topic_readings(group).front().idle_consumers, 1);
  EXPECT_THAT(to_topic_readings(group).front().warming_up,
              testing::HasSubstr("at 08:00:00 UTC; lower probing.rebalance.interval.ms"));
}

}  // namespace
}  // namespace gantry::kafka

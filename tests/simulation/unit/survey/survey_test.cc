#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <functional>

#include "survey/clusters.h"
#include "survey/offsets.h"
#include "survey/prediction.h"

namespace gantry::survey {
namespace {

using ::testing::HasSubstr;
using ::testing::NanSensitiveDoubleEq;
using ::testing::Pointwise;

const double kGap = std::nan("");
constexpr Grid kThreeDays{0, 60'000, 3 * 1'440 + 1};

TEST(SurveyOffsets, FaultsDoNotBecomeMessages) {
  const std::vector<std::tuple<const char*, Values, Values>> cases = {
      {"one low sample", {100, 110, 90, 130, 140}, {10, 10, 10, 10}},
      {"a recreated topic", {900, 910, 0, 10, 20}, {10, 10, 10, 10}},
      {"a partition that is missing from the sum", {900, 910, 410, 415, 940, 950}, {10, 10, 10, 10, 10}},
      {"no commit yet", {-1, -1, 900, 910}, {kGap, kGap, 10}},
      {"a failed scrape", {0, 10, kGap, 30}, {10, 10, 10}},
      {"repeated samples", {0, 10, 10, 10, 40, 50}, {10, 10, 10, 10, 10}},
      {"repeated samples before a gap", {0, 10, 10, kGap, 40}, {10, 10, 10, 10}},
      {"batches, which are no fault", {0, 50, 50, 100, 100, 100, 150}, {50, 0, 50, 0, 0, 50}},
  };
  for (const auto& [name, offsets, messages] : cases)
    EXPECT_THAT(messages_by_step(offsets, kThreeDays), Pointwise(NanSensitiveDoubleEq(), messages)) << name;
}

using RateByMinute = std::function<double(std::size_t)>;

// Four members, which together handle `capacity` messages a second.
TopicHistory topic_with(const RateByMinute& rate, double capacity = 400) {
  TopicHistory topic{{0}, {0}, {}, 4};
  for (std::size_t minute = 0; minute + 1 < kThreeDays.points; ++minute) {
    topic.produced.push_back(topic.produced.back() + 60 * rate(minute));
    topic.committed.push_back(std::min(topic.produced.back(), topic.committed.back() + 60 * capacity));
  }
  return topic;
}

GroupHistory group_with(const TopicHistory& topic) {
  return {"cluster", "group", true, kThreeDays, Values(kThreeDays.points, 4), {{"topic", topic}}};
}

double busy_mornings(std::size_t minute) { return minute % 1'440 < 120 ? 200 : 20; }

TEST(SurveyRate, OneBacklogIsAMeasurement) {
  const auto result = predict(group_with(topic_with([](std::size_t m) { return m / 20 == 100 ? 800 : 20; })), {});
  EXPECT_DOUBLE_EQ(result.rate.per_member, 100);
  EXPECT_TRUE(result.rate.is_measured);
  EXPECT_THAT(result.notes.at(0), HasSubstr("one backlog"));
  // Of 960,000 messages in the burst, all but those of its first minute are late. 5.2 million others arrive.
  EXPECT_NEAR(result.real->late_share, 0.153, 0.005);
}

TEST(SurveyRate, AResetForwardsProvesNothing) {
  TopicHistory topic = topic_with(busy_mornings);
  std::fill(&topic.committed[600], &topic.committed[1'200], topic.committed[600]);
  EXPECT_DOUBLE_EQ(predict(group_with(topic), {}).rate.per_member, 50);
}

TEST(SurveyRate, ARebalanceWithFewMembersProvesNothing) {
  GroupHistory history = group_with(topic_with(busy_mornings));
  for (const std::size_t minute : {60, 61, 62, 1'500, 1'501, 1'502}) history.members[minute] = 1;
  EXPECT_DOUBLE_EQ(predict(history, {}).rate.per_member, 50);
}

TEST(SurveyRate, MembersWithoutAPartitionAreIdle) {
  GroupHistory history = group_with(topic_with([](std::size_t) { return 200; }));
  history.members.assign(kThreeDays.points, 8);
  const auto result = predict(history, {});
  EXPECT_DOUBLE_EQ(result.rate.per_member, 50);
  EXPECT_NEAR(result.saving_share(), 0.5, 0.02);
}

TEST(SurveyRate, ARecurringBacklogOutweighsCheapMessages) {
  TopicHistory topic = topic_with([](std::size_t m) { return m % 1'440 < 20 ? 800 : 20; });
  for (std::size_t minute = 0, skipped = 0; minute < kThreeDays.points; ++minute) {
    skipped += minute % 1'440 / 60 == 12 ? 600'000 : 0;
    topic.produced[minute] += static_cast<double>(skipped);
    topic.committed[minute] += static_cast<double>(skipped);
  }
  EXPECT_DOUBLE_EQ(predict(group_with(topic), {}).rate.per_member, 100);
}

TEST(SurveyPrediction, ACheapTopicProvesNothingForAnother) {
  GroupHistory history = group_with(topic_with([](std::size_t m) { return busy_mornings(m) - 20; }));
  EXPECT_GT(predict(history, {}).saving_share(), 0.5);
  history.topics["expensive"] = topic_with([](std::size_t) { return 10; });
  EXPECT_LT(predict(history, {}).saving_share(), 0.05);
}

TEST(SurveyPrediction, ATopicCountsUntilTheGroupLeavesIt) {
  GroupHistory history = group_with(topic_with(busy_mornings));
  TopicHistory& left = history.topics["left"] = topic_with(busy_mornings);
  std::fill(left.committed.begin() + 2'000, left.committed.end(), left.committed[2'000]);
  const auto result = predict(history, {});
  EXPECT_EQ(result.real->late_share, 0);
  EXPECT_EQ(result.real->replica_hours, 4 * 72);
  EXPECT_THAT(result.notes.at(0), HasSubstr("stopped in left"));
}

TEST(SurveyPrediction, MissingSeriesGiveAReason) {
  const std::vector<std::pair<std::function<void(GroupHistory&)>, const char*>> cases = {
      {[](GroupHistory& h) { h.members.clear(); }, "no count of its members"},
      {[](GroupHistory& h) { h.topics["topic"].produced.clear(); }, "no end offsets of its topic topic"},
      {[](GroupHistory& h) { h.topics["topic"].committed.clear(); }, "never moved"},
      {[](GroupHistory& h) { std::fill(h.members.begin() + 20, h.members.end(), kGap); }, "less than 30 min"},
      {[](GroupHistory& h) { h.topics["topic"] = topic_with([](std::size_t m) { return m % 60 == 0; }); },
       "too rarely"},
  };
  for (const auto& [damage, reason] : cases) {
    GroupHistory history = group_with(topic_with(busy_mornings));
    damage(history);
    const auto result = predict(history, {});
    EXPECT_FALSE(result.predicted);
    EXPECT_THAT(result.reason, HasSubstr(reason));
  }
}

TEST(SurveyPrediction, ThinningALongLoadIsCautiousAndClose) {
  const TopicHistory topic =
      topic_with([](std::size_t m) { return 200 - 170 * std::cos(static_cast<double>(m) / 229.2); });
  GroupHistory history = group_with(topic);
  const double thinned = predict(history, {}).saving_share();
  std::fill(history.members.begin() + 2 * 1'440, history.members.end(), kGap);  // Two days are simulated in full.
  const double full = predict(history, {}).saving_share();
  EXPECT_GT(full, 0.2);
  EXPECT_NEAR(thinned, full - 0.01, 0.02);
}

TEST(SurveyClusters, ReplacedPodsJoinTheirOwnCluster) {
  const auto pod = [](const char* name, const Values& offsets) {
    return Source{kExporters.data(), {{"pod", name}}, {{{"group", "topic"}, offsets}}};
  };
  const auto clusters = find_clusters(
      {pod("a", {5'000, 6'000, kGap, kGap}), pod("b", {10, 20, kGap, kGap}), pod("c", {kGap, kGap, 30, 40}),
       pod("d", {kGap, kGap, 7'000, 8'000}), pod("e", {kGap, 6'001, 7'002, kGap})},
      {0, 21'600'000, 4}, "");
  ASSERT_EQ(clusters.size(), 2);
  EXPECT_EQ(selector_text(clusters[0].matchers), R"(pod=~"a|d|e")");
  EXPECT_EQ(selector_text(clusters[1].matchers), R"(pod=~"b|c")");
}

}  // namespace
}  // namespace gantry::survey

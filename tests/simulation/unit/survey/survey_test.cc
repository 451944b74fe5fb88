#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <functional>
#include <numbers>
#include <random>

#include "survey/clusters.h"
#include "survey/offsets.h"
#include "survey/prediction.h"
#include "survey/step.h"
#include "survey/summary.h"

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

TEST(SurveyCheck, ABacklogThatAResetSkipsIsNotReplayed) {
  GroupHistory history = group_with(topic_with(busy_mornings));
  const double plain = predict(history, {}).saving_share();
  for (std::size_t minute = 0; minute < 3; ++minute) history.topics["topic"].committed[minute] -= 2e7;
  for (Values* offsets : {&history.topics["topic"].produced, &history.topics["topic"].committed})
    std::ranges::for_each(*offsets, [](double& offset) { offset += 2e7; });
  EXPECT_NEAR(predict(history, {}).saving_share(), plain, 0.02);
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

// Twelve members that handle 100 messages a second each, at `speed`. Their commits are `commit_s` apart, and drift.
GroupHistory twelve_members(const RateByMinute& rate, const RateByMinute& speed, std::size_t commit_s = 5) {
  std::minstd_rand random;  // NOLINT(bugprone-random-generator-seed): The test repeats.
  TopicHistory topic{{0}, {0}, {}, 12};
  double produced = 0, consumed = 0, committed = 0;
  for (std::size_t second = 0; topic.produced.size() < kThreeDays.points;) {
    const double now = rate(second / 60) * (0.95 + static_cast<double>(random() % 100) / 1'000);
    const double capacity = 1'200 * speed(second / 60);
    for (const std::size_t end = second + 60; second < end; ++second) {
      consumed = std::min(produced += now, consumed + capacity);
      if (second % (commit_s + 1) == 0) committed = consumed;
    }
    topic.produced.push_back(std::floor(produced));
    topic.committed.push_back(std::floor(committed));
  }
  return {"cluster", "group", true, kThreeDays, Values(kThreeDays.points, 12), {{"topic", topic}}};
}

double wave(std::size_t minute) { return 330 - 270 * std::cos(static_cast<double>(minute) / 720 * std::numbers::pi); }
double full_speed(std::size_t /*minute*/) { return 1; }

TEST(SurveySpells, ANightlyBackupKeepsTheSaving) {
  const double plain = predict(twelve_members(wave, full_speed), {}).saving_share();
  EXPECT_GT(plain, 0.3);
  for (const double speed : {0.0, 0.02, 0.04}) {
    const auto result =
        predict(twelve_members(wave, [&](std::size_t m) { return m % 1'440 / 15 == 4 ? speed : 1; }), {});
    EXPECT_NEAR(result.saving_share(), plain - 0.02, 0.03) << speed;
    EXPECT_TRUE(result.meets_target()) << speed;
  }
}

TEST(SurveySpells, ALongSpellKeepsItsCostAndItsLateMessages) {
  const auto slow_mornings = [](std::size_t m) { return m % 1'440 / 120 == 2 ? 0.1 : 1; };
  const auto result = predict(twelve_members(wave, slow_mornings), {});
  ASSERT_TRUE(result.misses_target()) << result.reason;
  EXPECT_GE(result.predicted->late_share, 0.7 * result.real->late_share);
  EXPECT_THAT(result.notes, ::testing::Contains(HasSubstr("members were slower")));
}

TEST(SurveyWaits, UncommittedWorkIsNoBacklog) {
  for (const std::size_t commit_s : {30, 59, 60, 90}) {
    const auto result = predict(twelve_members([](std::size_t m) { return wave(m) / 3; }, full_speed, commit_s), {});
    ASSERT_TRUE(result.predicted) << commit_s << result.reason;
    EXPECT_FALSE(result.misses_target()) << commit_s;
    // A scaler that sees progress only once within the target cannot promise it.
    EXPECT_EQ(result.meets_target(), commit_s == 30) << commit_s;
    EXPECT_TRUE(result.is_lower_bound) << commit_s;
    EXPECT_LT(result.real->late_share, 0.01) << commit_s;
  }
}

// The history is that of a burst of 20 s every ten minutes, whose rise the scaler would keep in reserve.
TEST(SurveyPrediction, ABurstMayBeShorterThanItsStep) {
  const auto saving = [](const RateByMinute& rate) { return predict(group_with(topic_with(rate)), {}).saving_share(); };
  const auto base = [](std::size_t m) { return m % 1'440 < 120 ? 390.0 : 40; };
  const double short_bursts = saving([&](std::size_t m) { return base(m) + (m % 10 == 0 ? 100 : 0); });
  const double long_bursts = saving([&](std::size_t m) { return base(m) + (m % 10 < 3 ? 100 : 0); });
  EXPECT_LT(short_bursts, long_bursts);
}

TEST(SurveyPrediction, SlowCommitsCostReplicas) {
  const auto saving = [](std::size_t commit_s) {
    GroupHistory history = twelve_members(wave, full_speed, commit_s);
    history.is_kafka = false;
    return predict(history, {}).saving_share();
  };
  EXPECT_LT(saving(60), saving(5) - 0.05);
}

TEST(SurveyRate, AMemberWithMorePartitionsProvesItsOwnRate) {
  // Four members read five partitions, so one reads two. An empty partition may be one of them.
  for (const auto& [least_share, rate] : {std::pair{0.2, 80.0}, {0.15, 60.0}, {0.0, 50.0}}) {
    TopicHistory topic = topic_with(busy_mornings);
    topic.queues = 5;
    topic.least_share = least_share;
    EXPECT_NEAR(predict(group_with(topic), {}).rate.per_member, rate, 0.01) << least_share;
  }
}

TEST(SurveyWaits, ATransactionMarkerIsNoMessage) {
  TopicHistory topic = topic_with([](std::size_t) { return 0.2; });
  topic.queues = 24;
  for (double& offset : topic.produced) offset += 24;
  EXPECT_EQ(predict(group_with(topic), {}).real->late_share, 0);
  // Without markers, as few messages are late if they wait.
  TopicHistory stalled = topic_with([](std::size_t) { return 1.0 / 60; });
  stalled.queues = 24;
  for (std::size_t m = 0; m < stalled.committed.size(); ++m) stalled.committed[m] -= m % 100 < 20 ? m % 100 : 0;
  EXPECT_GT(predict(group_with(stalled), {}).real->late_share, 0.15);
}

TEST(SurveyWaits, ALowerBoundOfTheRatePredictsNoLateMessages) {
  std::minstd_rand random;  // NOLINT(bugprone-random-generator-seed): The test repeats.
  const auto result =
      predict(group_with(topic_with([&](std::size_t) { return random() % 10 == 0 ? 1.0 / 60 : 0; })), {});
  EXPECT_FALSE(result.misses_target());
}

TEST(SurveyCheck, AHistoryThatTheModelCannotExplainGivesAReason) {
  const std::vector<std::pair<std::function<void(TopicHistory&)>, const char*>> cases = {
      {[](TopicHistory& t) { std::ranges::for_each(t.produced, [](double& offset) { offset /= 2; }); },
       "consumed more than arrived"},
      {[](TopicHistory& t) {
         t.lag.assign(t.produced.size(), 0);
         std::ranges::for_each(t.produced, [](double& offset) { offset *= 1.5; });
       },
       "some partitions have no commits"},
      {[](TopicHistory& t) { std::ranges::for_each(t.produced, [](double& offset) { offset *= 1.2; }); },
       "stuck or hot queue"},
      {[](TopicHistory& t) { std::ranges::for_each(t.produced, [](double& offset) { offset += 1e6; }); }, "a replay"},
  };
  for (const auto& [damage, reason] : cases) {
    GroupHistory history = twelve_members(wave, full_speed);
    damage(history.topics["topic"]);
    const auto result = predict(history, {});
    EXPECT_FALSE(result.predicted);
    EXPECT_THAT(result.reason, HasSubstr(reason));
  }
}

TEST(SurveyStep, ItFollowsTheScrapesAndTheCollections) {
  const std::vector<std::tuple<const char*, HourlyCounts, std::int64_t>> cases = {
      {"unknown", {0, 0}, 60},
      {"every 15 s", {241, 240}, 60},
      {"every 45 s", {81, 80}, 90},
      {"every minute, with a failed scrape", {59, 58}, 60},
      {"every two minutes", {31, 30}, 120},
      {"every five minutes", {13, 12}, 300},
      {"collected every two minutes", {240, 29}, 120},
      {"collected every 90 s, and scraped every minute", {60, 40}, 120},
      {"a quiet cluster", {240, 6}, 60},
      {"irregular messages", {240, 80}, 60},
  };
  for (const auto& [name, counts, step_s] : cases) EXPECT_EQ(step_for(60'000, counts), step_s * 1'000) << name;
}

TEST(SurveyHeadline, ItCountsOnlyGroupsThatMeetTheTarget) {
  const auto group = [](double late_share, bool may_be_late) {
    return GroupResult{{.real = Usage{100, 0}, .predicted = Usage{40, late_share}, .may_be_late = may_be_late}};
  };
  Survey survey{"", kThreeDays, {}, {group(0.3, false), group(0.3, true)}};
  EXPECT_EQ(headline(survey), "The history shows only 1 group that would miss the target, and 1 that might.");
  survey.groups.push_back(group(0.005, false));
  EXPECT_EQ(headline(survey),
            "A delay target of 60 s would have saved 60 of 100 member-hours (60 %) in 1 group. This leaves out 1 group "
            "that would miss the target, and 1 that might.");
}

TEST(SurveyClusters, OnlyALabelThatNeedsQuotesGetsThemAndItComesLast) {
  EXPECT_EQ(selector_text({{"k8s.cluster.name", {"a"}}, {"pod", {"b"}}}), R"("k8s.cluster.name"=~"a",pod=~"b")");
  const auto pod = [](const char* name, const Values& offsets) {
    return Source{kExporters.data(), {{"k8s.cluster.name", name}, {"pod", name}}, {{{"group", "topic"}, offsets}}};
  };
  const auto clusters = find_clusters({pod("a", {5'000, 6'000}), pod("b", {10, 20})}, {0, 21'600'000, 2}, "");
  EXPECT_EQ(selector_text(clusters.at(0).matchers), R"(pod=~"a")");
}

TEST(SurveyClusters, AGroupWithOneSampleIsNotTakenForIdle) {
  const Source source{kExporters.data(),
                      {},
                      {{{"idle", "a"}, {7, kGap, 7}},
                       {{"new", "a"}, {kGap, kGap, 7}},
                       {{"busy", "a"}, {7, 7, 7}},
                       {{"busy", "b"}, {7, 7, 8}}}};
  EXPECT_EQ(find_clusters({source}, {0, 21'600'000, 3}, "").at(0).idle_groups, Names{"idle"});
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

// Loads that a survey could mistake: short batches, an exporter's own clock, and groups that have stopped.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <functional>
#include <numbers>
#include <random>

#include "simulator/simulation.h"
#include "survey/collections.h"
#include "survey/prediction.h"
#include "survey/summary.h"

namespace gantry::survey {
namespace {

constexpr int kHourSeconds = 3'600, kDaySeconds = 86'400;

// A group on one topic, with a partition for each member. Every member handles 100 messages a second.
struct RecordedLoad {
  std::function<double(int)> rate;  // by the second
  int length_s = 2 * kDaySeconds;
  int members = 12;
  int scrape_s = 60;
  int cycle_s = 1;                                   // between the exporter's collections
  int stops_at_s = std::numeric_limits<int>::max();  // when the members stop working

  GroupHistory history() const {
    TopicHistory topic{{}, {}, {}, members};
    double produced = 0, consumed = 0, collected_produced = 0, collected_consumed = 0;
    for (int second = 0; second <= length_s; ++second) {
      if (second % cycle_s == 0) {
        collected_produced = std::floor(produced);
        collected_consumed = std::floor(consumed);
      }
      if (second % scrape_s == 0) {
        topic.produced.push_back(collected_produced);
        topic.committed.push_back(collected_consumed);
      }
      produced += rate(second);
      if (second < stops_at_s) consumed = std::min(produced, consumed + 100 * members);
    }
    const Grid grid{0, scrape_s * std::int64_t{1'000}, topic.produced.size()};
    GroupHistory history{"cluster", "group", true, grid, Values(grid.points, members), {{"topic", topic}}};
    history.cycle_max_s = cycle_s > 1 ? 300 : 0;
    return history;
  }
};

double day_and_night(int second) { return 500 - 400 * std::cos(2 * std::numbers::pi * second / kDaySeconds); }

simulator::Policy minute_target() {
  simulator::Policy policy;
  policy.spec.min_replica_count = 1;
  policy.spec.max_replica_count = 12;
  policy.spec.triggers.push_back({"s0", 0, {{"lag", scaling::TargetType::average_value, 3'000}}});
  policy.triggers.push_back({.lag_threshold = 3'000, .lag_at_commit = true, .is_kafka = true});
  policy.triggers.front().delay.target_s = 60;
  return policy;
}

// With the true capacity and the true arrivals.
double simulated_late_share(const RecordedLoad& load) {
  timeseries::Series series;
  for (int second = 0; second <= load.length_s; second += 10)
    series.points.push_back({second * std::int64_t{1'000}, load.rate(second)});
  const simulator::Workload workload{.capacity = 100,
                                     .startup_ms = 30'000,
                                     .rebalance_pause_ms = 10'000,
                                     .partitions = load.members,
                                     .commit_interval_ms = 5'000};
  return simulator::simulate(minute_target(), series, workload, {.target_ms = 60'000}).late_share.value_or(1);
}

TEST(SurveyBatches, TheHeadlineHasNoGroupWhoseBatchesWouldBeLate) {
  for (const int batch_s : {20, 60, 120, 180, 240, 600, 1'800}) {
    const auto rate = [=](int second) { return (second + 1'000) % (2 * kHourSeconds) < batch_s ? 900.0 : 20; };
    const RecordedLoad load{.rate = rate, .scrape_s = 30};
    const GroupResult result = predict_pods(load.history(), {}, minute_target()).result;
    ASSERT_TRUE(result.real) << batch_s;
    EXPECT_EQ(result.real->late_share, 0) << batch_s;
    if (result.meets_target()) {
      EXPECT_LE(simulated_late_share(load), kLateShareMax) << batch_s;
    } else {
      EXPECT_FALSE(result.reason.empty() && result.notes.empty()) << batch_s;
    }
  }
}

// Its late share is close to the target, so the time of day at which the survey runs can decide.
TEST(SurveyBatches, ASquareWaveHasOneSavingAtEveryTimeOfDay) {
  Values savings;
  for (int start_s = 0; start_s < 4 * kHourSeconds; start_s += 1'810) {
    const auto rate = [=](int second) { return (second + start_s) % (4 * kHourSeconds) < kHourSeconds ? 400.0 : 10; };
    const GroupResult result = predict(RecordedLoad{rate, kDaySeconds, 8}.history(), {});
    ASSERT_TRUE(result.predicted) << start_s << result.reason;
    EXPECT_FALSE(result.was_late() || result.misses_target()) << start_s;
    EXPECT_TRUE(result.meets_target() || !result.notes.empty()) << start_s;
    savings.push_back(result.saving_share());
  }
  EXPECT_GT(std::ranges::min(savings), 0.3);
  EXPECT_NEAR(std::ranges::min(savings), std::ranges::max(savings), 0.05);
}

TEST(SurveyBatches, OneFloodThatAFilterSkipsChangesNothing) {
  const auto rate = [](int second) { return day_and_night(second) / 3; };
  GroupHistory history = RecordedLoad{rate}.history();
  const GroupResult plain = predict(history, {});
  TopicHistory& topic = history.topics["topic"];
  for (std::size_t minute = 1'500; minute < history.grid.points; ++minute) {
    const double skipped = 1e6 * static_cast<double>(std::min<std::size_t>(3, minute - 1'500));
    topic.produced[minute] += skipped;
    topic.committed[minute] += skipped;
  }
  const GroupResult flooded = predict(history, {});
  EXPECT_TRUE(plain.meets_target() && flooded.meets_target());
  EXPECT_NEAR(flooded.saving_share(), plain.saving_share(), 0.03);
}

TEST(SurveyBatches, AGroupThatStoppedCommittingMissesItsTarget) {
  for (const int stopped_s : {kHourSeconds, 10 * kHourSeconds, 39 * kHourSeconds}) {
    const RecordedLoad load{.rate = [](int) { return 50.0; }, .stops_at_s = 2 * kDaySeconds - stopped_s};
    const GroupResult result = predict(load.history(), {});
    EXPECT_TRUE(result.misses_target() && !result.meets_target()) << stopped_s;
    EXPECT_NEAR(result.real->late_share, 1.0 * stopped_s / load.length_s, 0.005) << stopped_s;
    EXPECT_THAT(result.reason, ::testing::HasSubstr("committed nothing")) << stopped_s;
  }
}

TEST(SurveyBatches, AGroupWhoseTopicFellSilentIsNotStuck) {
  GroupHistory history = RecordedLoad{[](int second) { return second < kDaySeconds / 2 ? 50.0 : 0; }}.history();
  for (double& offset : history.topics["topic"].produced) offset += 12;  // a transaction marker in each partition
  EXPECT_FALSE(predict(history, {}).was_late());
}

TEST(SurveyBatches, ATopicThatATriggerNamesIsNeverTakenForLeft) {
  GroupHistory history = RecordedLoad{day_and_night}.history();
  const RecordedLoad stopped{.rate = [](int) { return 500.0; }, .stops_at_s = kHourSeconds};
  history.topics["stopped"] = stopped.history().topics["topic"];
  EXPECT_FALSE(predict(history, {}).was_late());
  history.required_topics = {"stopped"};
  EXPECT_TRUE(predict(history, {}).was_late());
}

// Beyond two days, only a part of a history is simulated.
TEST(SurveyLength, AnHourMoreChangesLittle) {
  for (const int members : {4, 12}) {
    const auto saving = [&](double hours) {
      const auto rate = [&](int second) { return day_and_night(second) * members / 12; };
      return predict(RecordedLoad{rate, static_cast<int>(hours * kHourSeconds), members}.history(), {}).saving_share();
    };
    EXPECT_GT(saving(47.5), 0.1) << members;
    EXPECT_NEAR(saving(48.5), saving(47.5), 0.03) << members;
  }
}

Values evened_out(const GroupHistory& history) {
  const Values& offsets = history.topics.at("topic").produced;
  Values messages;
  for (std::size_t i = 1; i < offsets.size(); ++i) messages.push_back(offsets[i] - offsets[i - 1]);
  even_out_collections(messages, collections_by_step(messages, history.grid, 300));
  return messages;
}

TEST(SurveyCollections, AnEvenLoadStaysEvenAtEveryCycle) {
  for (int cycle_s = 15; cycle_s < 120; ++cycle_s) {
    const Values messages = evened_out(RecordedLoad{.rate = day_and_night, .cycle_s = cycle_s}.history());
    double worst_error = 0;
    for (int minute = 30; minute + 30 < std::ssize(messages); ++minute)
      worst_error = std::max(worst_error, std::abs(messages[minute] / day_and_night(60 * minute) / 60 - 1));
    EXPECT_LT(worst_error, 0.08) << cycle_s;
  }
}

TEST(SurveyCollections, ATrueBurstKeepsItsMessages) {
  const auto rate = [](int second) { return second % kHourSeconds == 1'810 ? 50'100.0 : 100; };
  for (const int cycle_s : {22, 45, 75}) {
    const Values messages = evened_out(RecordedLoad{.rate = rate, .cycle_s = cycle_s}.history());
    for (std::size_t first = 0; first < messages.size(); first += 60)
      EXPECT_NEAR(std::ranges::max(std::span(messages).subspan(first, 60)), 56'000, 8'000) << cycle_s;
  }
}

TEST(SurveyCollections, ANoisyLoadIsNotTakenForAClock) {
  std::minstd_rand random;  // NOLINT(bugprone-random-generator-seed): The test repeats.
  for (const double spread : {0.1, 0.2, 0.5, 1.0}) {
    std::lognormal_distribution<double> noise(8, spread);
    Values messages(3'000);
    std::ranges::generate(messages, [&] { return noise(random); });
    EXPECT_THAT(collections_by_step(messages, {0, 60'000, 3'001}, 300), ::testing::IsEmpty()) << spread;
  }
}

}  // namespace
}  // namespace gantry::survey

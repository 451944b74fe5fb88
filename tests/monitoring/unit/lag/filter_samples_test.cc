#include <gtest/gtest.h>

#include <functional>
#include <numeric>
#include <random>

#include "lag/arrival_sample.h"
#include "lag/match_index.h"

namespace gantry::lag {
namespace {

using IsOwn = std::function<bool(std::int64_t)>;

std::vector<std::int64_t> own_offsets(const IsOwn& is_own, std::int64_t begin, std::int64_t end) {
  std::vector<std::int64_t> offsets;
  for (std::int64_t offset = begin; offset < end; ++offset) {
    if (is_own(offset)) offsets.push_back(offset);
  }
  return offsets;
}

// The estimate over the truth, after one page and some samples.
double backlog_ratio(const IsOwn& is_own, std::int64_t end, int samples) {
  MatchIndex index;
  index.set_backlog(0, end);
  index.add(0, 1'024, own_offsets(is_own, 0, 1'024));
  for (auto from = index.next_sample(); from && samples-- > 0; from = index.next_sample()) {
    const std::int64_t to = std::min(end, *from + MatchIndex::kSampleSize);
    index.add_sample(*from, to, own_offsets(is_own, *from, to));
  }
  return static_cast<double>(index.count(0, end)) / static_cast<double>(own_offsets(is_own, 0, end).size());
}

TEST(BacklogSamples, TheOrderOfOtherMessagesDoesNotMatter) {
  const IsOwn first = [](std::int64_t offset) { return offset < 1'100; };
  const IsOwn last = [](std::int64_t offset) { return offset >= 125'000; };
  // With eight queues, a reading has seven samples for each.
  EXPECT_NEAR(backlog_ratio(first, 126'100, 7), 1, 0.8);
  EXPECT_NEAR(backlog_ratio(last, 130'000, 7), 1, 0.3);
  EXPECT_NEAR(backlog_ratio(first, 126'100, 15), 1, 0.1);
  EXPECT_NEAR(backlog_ratio(last, 130'000, 15), 1, 0.1);
  EXPECT_NEAR(backlog_ratio([](std::int64_t offset) { return offset % 3 == 0; }, 130'000, 7), 1, 0.02);
}

TEST(BacklogSamples, ADrawnBurstIsFound) {
  for (unsigned seed = 1; seed <= 100; ++seed) {
    std::mt19937 random(seed);
    const auto draw = [&](unsigned most) { return static_cast<std::int64_t>(1 + (random() % most)); };
    const std::int64_t from = draw(5'000), to = from + 10'000 + draw(200'000), end = to + draw(5'000);
    const IsOwn is_own = [&](std::int64_t offset) { return offset < from || offset >= to; };
    EXPECT_NEAR(backlog_ratio(is_own, end, 31), 1, 0.2) << "seed " << seed;
  }
}

// Of eight equal queues.
double sampled_arrivals(const IsOwn& is_own, std::int64_t end, std::size_t turn, std::optional<double> expected) {
  ArrivalSample sample(std::vector<NewMessages>(8, {0, end}), 8, 256, turn);
  std::int64_t read = 0;
  for (SampleWindow& window : sample.windows()) {
    read += window.end - window.begin;
    window.share = static_cast<double>(own_offsets(is_own, window.begin, window.end).size()) /
                   static_cast<double>(window.end - window.begin);
  }
  EXPECT_LE(read, 8 * 256);
  const std::vector<double> matches = sample.matches(expected);
  return std::reduce(matches.begin(), matches.end());
}

TEST(ArrivalSamples, AnotherTagsBurstsAddNothing) {
  for (std::size_t turn = 0; turn < 50; ++turn) {
    const IsOwn around_one = [](std::int64_t offset) { return offset < 4 || offset >= 20'004; };
    EXPECT_NEAR(sampled_arrivals(around_one, 20'010, turn, {}), 80, 1);
    const IsOwn between_three = [](std::int64_t offset) { return offset % 2'003 < 3; };
    EXPECT_NEAR(sampled_arrivals(between_three, 6'012, turn, 96), 96, 1);
  }
}

TEST(ArrivalSamples, ARiseShowsBeforeTheDeliveriesDo) {
  const IsOwn half = [](std::int64_t offset) { return offset % 2 == 0; };
  EXPECT_NEAR(sampled_arrivals(half, 10'000, 0, 100), 40'000, 4'000);
  EXPECT_EQ(sampled_arrivals(half, 200, 0, 1), 800);
}

}  // namespace
}  // namespace gantry::lag

#include "source_prometheus/active_queries.h"

#include <gtest/gtest.h>

#include <cmath>
#include <vector>

namespace gantry::source_prometheus {
namespace {

using QueryValue = Result<std::optional<double>>;
using triggers::Scale;
using namespace std::chrono_literals;

const QueryValue kEmptyResult = std::optional<double>();
const QueryValue kFailedQuery = fail(Errc::unavailable, "down");

class ActiveQueriesTest : public testing::Test {
 protected:
  bool holds(const QueryValue& result, const Scale& scale = {}) {
    return queries.holds(1, options, result, [&] { return scale; }, now);
  }

  bool needs_history(const QueryValue& result, const Scale& scale = {}) const {
    return queries.needs_history(1, options, result, [&] { return scale; }, now);
  }

  ActiveQueries queries;
  Options options = [] {
    Options holding;
    holding.activation_threshold = 5;
    holding.holds_after_activity = true;
    return holding;
  }();
  ActiveQueries::TimePoint now;
};

TEST_F(ActiveQueriesTest, OnlyAnEmptyResultAfterAnActiveValueHolds) {
  struct Case {
    std::vector<QueryValue> before;
    bool is_held;
  };
  const std::vector<Case> cases = {{{}, false},
                                   {{6.0}, true},
                                   {{5.0}, false},
                                   {{6.0, kEmptyResult}, true},
                                   {{6.0, kFailedQuery}, true},
                                   {{6.0, kEmptyResult, 0.0}, false},
                                   {{6.0, std::nan("")}, false},
                                   {{6.0, HUGE_VAL}, false}};
  for (std::size_t i = 0; i < cases.size(); ++i) {
    queries = {};
    for (const QueryValue& result : cases[i].before) holds(result);
    EXPECT_EQ(holds(kEmptyResult), cases[i].is_held) << "case " << i;
  }
}

TEST_F(ActiveQueriesTest, EachNamespaceHasItsOwnRecordOfAQuery) {
  EXPECT_NE(ActiveQueries::key_of("shop", options), ActiveQueries::key_of("other", options));
}

TEST_F(ActiveQueriesTest, JobsAndEmptyWorkloadsAreNotHeld) {
  holds(6.0);
  EXPECT_FALSE(holds(kEmptyResult, {.kind = Scale::Kind::jobs}));
  EXPECT_FALSE(holds(kEmptyResult, {.replicas = 0}));
  EXPECT_TRUE(holds(kEmptyResult, {.replicas = 1}));
}

TEST_F(ActiveQueriesTest, TheHoldEndsAnHourAfterTheLastValue) {
  holds(6.0);
  for (int minute = 1; minute < 120; ++minute) {
    now += 1min;
    ASSERT_EQ(holds(kEmptyResult), minute < 60) << minute;
    ASSERT_FALSE(needs_history(kEmptyResult)) << minute;
  }
}

TEST_F(ActiveQueriesTest, AServerThatReturnsFromALongOutageGetsTimeForNewSamples) {
  holds(6.0);
  for (int minute = 0; minute < 180; ++minute) {
    now += 1min;
    ASSERT_FALSE(holds(kFailedQuery));
  }
  EXPECT_TRUE(holds(kEmptyResult));
  now += ActiveQueries::kAfterOutage;
  EXPECT_FALSE(holds(kEmptyResult));
}

TEST_F(ActiveQueriesTest, ARestartedScalerEndsTheHoldAtTheSameTime) {
  queries.note_history(1, options, ActiveQueries::Sample{6, 58min}, now);
  now += 1min;
  EXPECT_TRUE(holds(kEmptyResult));
  now += 1min;
  EXPECT_FALSE(holds(kEmptyResult));
}

TEST_F(ActiveQueriesTest, AFailedRangeQueryHoldsAndIsRepeatedForAnHour) {
  const auto fails_again = [&] {
    if (needs_history(kEmptyResult)) queries.note_history(1, options, fail(Errc::unavailable, "503"), now);
    return holds(kEmptyResult);
  };
  for (int minute = 0; minute < 90; ++minute, now += 1min) ASSERT_EQ(fails_again(), minute < 60) << minute;

  queries = {};
  EXPECT_TRUE(fails_again());
  EXPECT_TRUE(needs_history(kEmptyResult));
  queries.note_history(1, options, std::nullopt, now);
  EXPECT_FALSE(fails_again());
}

TEST_F(ActiveQueriesTest, OnlyAnEmptyResultThatCouldBeHeldNeedsTheHistory) {
  EXPECT_TRUE(needs_history(kEmptyResult));
  EXPECT_FALSE(needs_history(0.0));
  EXPECT_FALSE(needs_history(kFailedQuery));
  EXPECT_FALSE(needs_history(kEmptyResult, {.replicas = 0}));
  options.holds_after_activity = false;
  EXPECT_FALSE(needs_history(kEmptyResult));
}

TEST_F(ActiveQueriesTest, TheHistoryIsReadOnceWhileTheReadingsGoOn) {
  queries.note_history(1, options, std::nullopt, now);
  for (int i = 0; i < 3; ++i) {
    now += ActiveQueries::kIdleKeptFor;
    EXPECT_FALSE(needs_history(kEmptyResult));
    EXPECT_FALSE(holds(kEmptyResult));
  }
  now += 2 * ActiveQueries::kIdleKeptFor;
  EXPECT_TRUE(needs_history(kEmptyResult));
}

TEST_F(ActiveQueriesTest, AnActiveValueInTheHistoryHoldsUnlessAReadingIsNewer) {
  queries.note_history(1, options, ActiveQueries::Sample{6}, now);
  EXPECT_TRUE(holds(kEmptyResult));
  holds(0.0);
  queries.note_history(1, options, ActiveQueries::Sample{6}, now);
  EXPECT_FALSE(holds(kEmptyResult));
}

}  // namespace
}  // namespace gantry::source_prometheus

#include "triggers/formula.h"

#include <gtest/gtest.h>

namespace gantry::triggers {
namespace {

TEST(Formula, TheThresholdIsTheMessagesForOneReplica) {
  const std::tuple<const char*, const char*, std::int64_t> cases[] = {
      {"orders + refunds", "300", 300},
      {"orders / 300 + refunds/100", "1", 300},
      {"(orders + refunds) / 2", "50", 100},
      {"orders * 0.01", "1", 100},
      {"0.02 * max(orders, refunds)", "2", 100},
      {"orders > 5000 ? orders / v2 : 0.001", "20", 20},
      // These keep the cap of the default threshold.
      {"orders + refunds", "10", 10},
      {"orders / 10", "1", 10},
      {"(orders + refunds) / 2", "2", 10},
      // Mistakes
      {"orders / 0 + orders * 0", "20", 20},
      {"orders / 300", "many", 10},
      {"orders / 1e300", "1e300", 1'000'000'000'000},
      {"", "nan", 10},
  };
  for (const auto& [formula, target, threshold] : cases)
    EXPECT_EQ(formula_threshold(formula, target), threshold) << formula << ", target " << target;
}

TEST(Formula, AVisitPassesTheActivationIfThatAsksForOneReplica) {
  struct Case {
    const char *formula, *target, *activation;
    std::size_t triggers;
    std::optional<double> value;
  };
  const Case cases[] = {
      {"a > 5 ? b : 0", "10", "", 2, 1},
      {"a + b", "100", "2", 2, 3},
      {"max(a, b)", "10", "4.5", 2, 5},
      {"(orders + refunds2) / 300", "1", "0.1", 2, 31},
      {"lag * 0.01", "1", "0.5", 1, 51},
      {"a + b", "5", "2", 2, {}},  // Both triggers report 3.
      {"lag", "2", "2", 1, {}},
      {"a + b / 300", "1", "0.1", 2, {}},
      {"a / 300 + b / 10", "1", "0.1", 2, {}},
      {"a - b", "100", "2", 2, {}},
      {"a + 7", "100", "2", 1, {}},
      {"a / b", "100", "2", 2, {}},
      {"a", "", "2", 1, {}},
  };
  for (const Case& one : cases)
    EXPECT_EQ(activating_value(one.formula, one.target, one.activation, one.triggers), one.value) << one.formula;
}

TEST(Formula, OnlyALagTriggerWithoutAThresholdTakesIt) {
  const std::pair<Parameters, bool> cases[] = {
      {{{"topic", "orders"}}, true},
      {{{"source", "kafka"}}, true},
      {{{"source", "cron"}}, false},
      {{{"source", "prometheus"}}, false},
      {{{"lagThreshold", "10"}}, false},
      {{{"lagThresholdFromEnv", "10"}}, false},
      {{{"limitToQueuesWithLag", "true"}}, false},
      {{{"targetDelaySeconds", "60"}}, false},
  };
  for (const auto& [options, takes] : cases)
    EXPECT_EQ(takes_formula_threshold(external_definition(options)), takes) << testing::PrintToString(options);
}

}  // namespace
}  // namespace gantry::triggers

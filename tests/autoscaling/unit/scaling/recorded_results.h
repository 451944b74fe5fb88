// The result of each family of drawn workloads on its default seeds.
//
// A change may not buy one family with another, so none may become dearer or later than its accepted result by more than
// chance. After an improvement, copy the printed figures into `accepted`.
#pragma once

#include <gtest/gtest.h>

#include "drawn_workloads.h"

namespace gantry::scaling::loop {

struct FamilyResult {
  double cost = 0;  // over the reference's, as a geometric mean
  double late_percent = 0;
};

struct RecordedFamily {
  std::string_view name;
  FamilyResult accepted;
  FamilyResult error;  // the standard error of `accepted`, from the spread between seeds
};

inline constexpr RecordedFamily kRecordedFamilies[] = {
    {"replicas_help", {1.13, 2.0}, {0.03, 0.8}},
    {"replicas_cannot_help", {0.90, 14.6}, {0.05, 2.1}},
    {"ordinary", {1.06, 0.1}, {0.01, 0.1}},
    {"fast_rise", {1.44, 0.0}, {0.17, 0.0}},
    {"fast_surges", {1.23, 0.0}, {0.14, 0.0}},
    {"fast_night", {1.38, 0.0}, {0.21, 0.0}},
    {"fast_batches", {1.29, 0.0}, {0.11, 0.0}},
    {"fast_steady", {1.34, 0.0}, {0.07, 0.0}},
    {"brisk_rise", {1.18, 0.6}, {0.16, 0.4}},
    {"brisk_surges", {1.23, 0.0}, {0.13, 0.0}},
    {"brisk_night", {1.40, 0.0}, {0.23, 0.0}},
    {"brisk_batches", {1.64, 0.0}, {0.23, 0.0}},
    {"brisk_steady", {0.95, 0.0}, {0.11, 0.0}},
    {"medium_rise", {0.72, 1.1}, {0.04, 0.5}},
    {"medium_surges", {1.11, 0.7}, {0.06, 0.4}},
    {"medium_night", {1.52, 0.0}, {0.13, 0.0}},
    {"medium_batches", {2.15, 0.8}, {0.14, 0.4}},
    {"medium_steady", {0.80, 2.0}, {0.06, 0.7}},
    {"slow_rise", {0.80, 1.8}, {0.05, 0.8}},
    {"slow_surges", {0.95, 0.9}, {0.02, 0.2}},
    {"slow_night", {1.38, 0.0}, {0.11, 0.0}},
    {"slow_batches", {2.42, 0.8}, {0.09, 0.4}},
    {"slow_steady", {0.80, 3.0}, {0.05, 0.9}},
    {"slowest_rise", {0.88, 12.8}, {0.05, 3.2}},
    {"slowest_surges", {1.10, 21.2}, {0.04, 2.1}},
    {"slowest_night", {1.00, 0.1}, {0.02, 0.1}},
    {"slowest_batches", {1.25, 0.8}, {0.11, 0.4}},
    {"slowest_steady", {0.87, 9.2}, {0.06, 1.6}},
    {"fast_release", {1.00, 0.0}, {0.00, 0.0}},
    {"slower_release", {0.80, 0.0}, {0.04, 0.0}},
    {"delivery_limit", {1.12, 47.2}, {0.08, 3.4}},
    {"release_after_repair", {0.62, 23.9}, {0.02, 0.5}},
    {"release_before_repair", {0.37, 62.8}, {0.01, 1.4}},
    {"outage", {0.95, 4.8}, {0.01, 0.6}},
    {"open_transaction", {1.01, 5.9}, {0.02, 0.4}},
    {"restart_in_incident", {0.92, 14.9}, {0.06, 2.2}},
    {"pause", {1.15, 12.1}, {0.04, 1.7}},
    {"hot_queue", {1.58, 12.1}, {0.17, 1.7}},
    {"large", {1.50, 5.5}, {0.13, 1.8}},
    {"poll_cost", {1.31, 1.3}, {0.05, 0.7}},
    {"cooperative", {0.86, 2.7}, {0.08, 0.9}},
    {"slow_node", {1.27, 10.3}, {0.10, 2.9}},
    {"repeats", {1.15, 5.4}, {0.07, 2.6}},
    {"days", {1.09, 0.0}, {0.04, 0.0}},
};

inline double standard_error(const Tally& tally, double Tally::Run::* value) {
  double sum = 0, squares = 0;
  for (const Tally::Run& run : tally.runs) sum += run.*value;
  for (const Tally::Run& run : tally.runs) squares += std::pow(run.*value - tally.mean(sum), 2);
  return tally.mean(std::sqrt(squares));
}

// A family without a recorded result is allowed nothing.
inline FamilyResult allowed_result(std::string_view name) {
  constexpr FamilyResult kRounding{0.01, 0.1};
  const auto* recorded = std::ranges::find(kRecordedFamilies, name, &RecordedFamily::name);
  if (recorded == std::end(kRecordedFamilies)) return {-1, -1};
  const FamilyResult &accepted = recorded->accepted, &error = recorded->error;
  return {accepted.cost + error.cost + kRounding.cost,
          accepted.late_percent + error.late_percent + kRounding.late_percent};
}

inline void expect_as_recorded(std::string_view name, const Tally& tally) {
  const FamilyResult now{tally.cost(), 100 * tally.mean(tally.late)};
  fmt::print("family {}: cost {:.2f} +- {:.2f}, {:.1f} +- {:.1f} % late\n", name, now.cost,
             standard_error(tally, &Tally::Run::cost), now.late_percent,
             100 * standard_error(tally, &Tally::Run::late_share));
  if (std::getenv("GANTRY_WORKLOADS") != nullptr) return;
  EXPECT_LE(now.cost, allowed_result(name).cost) << name;
  EXPECT_LE(now.late_percent, allowed_result(name).late_percent) << name;
}

}  // namespace gantry::scaling::loop

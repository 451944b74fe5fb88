// An observed workload beside the one that Gantry would run: their sizes and waits now, and their totals. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>

namespace gantry::scaler {

struct ObservedTotals {
  struct Side {
    double replica_seconds = 0;  // while both sizes were known
    double late_messages = 0;
    double worst_wait_s = 0;
  };

  double seconds = 0;
  double bounded_seconds = 0;  // of those, while the capacity was unknown
  double messages = 0;
  Side real, predicted;

  void add(const ObservedTotals& other);
};

struct Comparison {
  struct Side {
    std::optional<std::int32_t> replicas;
    std::optional<double> wait_s;
  };

  Side real, predicted;
  std::optional<double> target_s;  // the shortest delay target
  bool is_bound = false;           // A capacity is unknown, so the predicted size is an upper bound, without a wait.
  ObservedTotals totals;
  bool includes_handling = false;  // The last late messages were judged by their commits, without reports.

  bool totals_are_bounds() const { return totals.bounded_seconds > 0.05 * totals.seconds; }
};

// A few sentences, for the dashboard and `gantry explain`.
std::string comparison_text(const Comparison& comparison);

// `Comparison` of web/src/scaler/api.ts.
boost::json::object comparison_json(const Comparison& comparison);

// How one replica of the scaler hands its totals to the next. What is missing or not a number is read as 0.
boost::json::object totals_json(const ObservedTotals& totals);
ObservedTotals read_totals(const boost::json::object& object);

}  // namespace gantry::scaler

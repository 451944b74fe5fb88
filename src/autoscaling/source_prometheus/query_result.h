// Turns the response to an instant query into a trigger's reading. Pure.
#pragma once

#include <boost/json/value.hpp>
#include <optional>
#include <string_view>

#include "source_prometheus/options.h"
#include "triggers/source.h"

namespace gantry::source_prometheus {

// What an error tells its reader to check, if anything.
struct FailureAdvice {
  std::string_view for_address = "check serverAddress";
  std::string_view for_login = "check authModes and the credentials";
};

// The document of a successful query, in which data.result is an array.
// Errors quote only Prometheus' own error field, never the body of some other server.
Result<boost::json::value> parse_query_response(int status, std::string_view body, FailureAdvice advice = {});

// The one value of a vector or scalar result, which can be NaN or infinite. Empty when the vector is empty.
Result<std::optional<double>> parse_query_result(int status, std::string_view body);

// `is_held`: the series has disappeared while the workload was busy, so an empty result is unknown.
triggers::TriggerRead reading_of(const Options& options, const Result<std::optional<double>>& result,
                                 bool is_held = false);

// Adds what a successful response says of its own completeness. Thanos reports a failed store as a warning, and
// VictoriaMetrics as isPartial. The value is then a lower bound.
void note_partial_response(const Options& options, std::string_view body, triggers::TriggerRead& read);

}  // namespace gantry::source_prometheus

// The options with which `simulate` and `init` read a load from Prometheus.
#pragma once

#include <CLI/App.hpp>
#include <chrono>

#include "timeseries/series.h"

namespace gantry::cli {

struct PrometheusOptions {
  std::string url;  // empty: Prometheus is not used
  std::string query;
  std::vector<std::string> request_options;  // NAME=VALUE, with the names of the Prometheus trigger
  std::chrono::microseconds range = std::chrono::days(14);
  std::chrono::microseconds step{0};  // zero: by the range

  std::int64_t step_ms() const;
};

// Returns the option --prometheus.
CLI::Option* add_prometheus_options(CLI::App& command, PrometheusOptions& options, const std::string& help,
                                    const std::string& query_help);

struct PrometheusLoad {
  timeseries::Series series;
  std::size_t matched_series = 0;
};

// Reads `query` over the range that ends now. Blocks. Errors: not_found if it matches nothing.
Result<PrometheusLoad> read_prometheus_load(const PrometheusOptions& options, const std::string& query,
                                            const timeseries::ReadOptions& read);

// One value for each step of the range that ends now, for each query. A query must give at most one series. Blocks.
struct PrometheusGrid {
  std::int64_t start_ms = 0;  // Unix time
  std::vector<std::vector<std::optional<double>>> values;
};
Result<PrometheusGrid> read_prometheus_grid(const PrometheusOptions& options, const std::vector<std::string>& queries);

}  // namespace gantry::cli

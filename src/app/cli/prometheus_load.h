// The options with which `simulate`, `init` and `survey` read a history from Prometheus.
#pragma once

#include <CLI/App.hpp>
#include <chrono>

#include "survey/queries.h"
#include "timeseries/series.h"

namespace gantry::cli {

struct PrometheusOptions {
  std::string url;  // empty: Prometheus is not used
  std::string query;
  std::string selector;                      // label matchers, without braces
  std::vector<std::string> request_options;  // NAME=VALUE, with the names of the Prometheus trigger
  std::chrono::microseconds range = std::chrono::days(14);
  std::chrono::microseconds step{0};  // zero: by the range

  std::int64_t step_ms() const;
};

// Returns the option --prometheus. Without `query_help`, there is no --query.
CLI::Option* add_prometheus_options(CLI::App& command, PrometheusOptions& options, const std::string& help,
                                    const std::string& query_help);

void add_selector_option(CLI::App& command, PrometheusOptions& options);  // after add_prometheus_options()

struct PrometheusLoad {
  timeseries::Series series;
  std::size_t matched_series = 0;
};

// Reads `query` over the range that ends now. Blocks. Errors: not_found if it matches nothing.
Result<PrometheusLoad> read_prometheus_load(const PrometheusOptions& options, const std::string& query,
                                            const timeseries::ReadOptions& read);

// The arrivals in these topics, from the series of a known exporter. Blocks.
// Errors: not_found if none has all the topics, and already_exists if several clusters have them.
struct ExporterLoad {
  std::string query;
  PrometheusLoad load;
};
Result<ExporterLoad> read_exporter_load(const PrometheusOptions& options, bool is_kafka, const survey::Names& topics);

Result<std::string> prometheus_address(const PrometheusOptions& options);  // "host:port"
Result<survey::Grid> prometheus_range(const PrometheusOptions& options);   // It ends now.

// Adds the server's warnings to `warnings`. Blocks, and may be called from several threads.
Result<survey::Matrix> read_prometheus_matrix(const PrometheusOptions& options, const survey::Query& query,
                                              std::set<std::string>& warnings);

// One value for each step of the range that ends now, for each query. A query must give at most one series. Blocks.
struct PrometheusGrid {
  std::int64_t start_ms = 0;  // Unix time
  std::vector<std::vector<std::optional<double>>> values;
};
Result<PrometheusGrid> read_prometheus_grid(const PrometheusOptions& options, const std::vector<std::string>& queries);

}  // namespace gantry::cli

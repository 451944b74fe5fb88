// Reads the loads of `simulate` and `init` from Prometheus.
#pragma once

#include "cli/prometheus_options.h"
#include "timeseries/series.h"

namespace gantry::cli {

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
  std::string query;  // gives `simulate` the same load, except around faults in the series
  PrometheusLoad load;
};
Result<ExporterLoad> read_exporter_load(const PrometheusOptions& options, bool is_kafka, const survey::Names& topics);

// One value for each step of the range that ends now, for each query. A query must give at most one series. Blocks.
struct PrometheusGrid {
  std::int64_t start_ms = 0;  // Unix time
  std::vector<std::vector<std::optional<double>>> values;
};
Result<PrometheusGrid> read_prometheus_grid(const PrometheusOptions& options, const std::vector<std::string>& queries);

}  // namespace gantry::cli

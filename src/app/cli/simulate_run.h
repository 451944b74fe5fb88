// What `gantry simulate` does with its options: reads the files, runs the simulator and prints the results.
#pragma once

#include "cli/output.h"
#include "cli/prometheus_load.h"
#include "simulator/model.h"
#include "timeseries/series.h"

namespace gantry::cli {

struct SimulateOptions {
  std::vector<std::string> policy_files;
  std::string load;  // a file or the name of a pattern
  std::string readings;
  PrometheusOptions prometheus;
  std::string observed;  // NAMESPACE/NAME; Prometheus then has the load, and the real outcome
  timeseries::ReadOptions read;
  std::optional<std::int64_t> handling_ms;  // of a message that is not slow
  std::optional<double> peak_rate;
  std::optional<std::int64_t> duration_ms;
  std::optional<std::int64_t> sync_period_ms;
  std::optional<double> capacity;
  simulator::Workload workload;
  std::optional<std::int64_t> commit_interval_ms;
  std::optional<std::int64_t> target_delay_ms;  // present with --suggest
  std::optional<double> percentile;
  bool suggest = false;
  Format format = Format::table;
  bool without_samples = false;
  std::string report_file;
};

Result<void> run_simulate(SimulateOptions options);

}  // namespace gantry::cli

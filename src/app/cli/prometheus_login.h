// Turns a command's Prometheus options into the address, headers and certificates of its requests.
#pragma once

#include "cli/prometheus_options.h"
#include "source_prometheus/options.h"

namespace gantry::cli {

class PrometheusRequests {
 public:
  // Reads the files and variables that the options name. Errors: invalid_argument, also for a credential that no
  // request would carry.
  static Result<PrometheusRequests> of(const PrometheusOptions& options);

  Result<source_prometheus::Options> for_query(const std::string& query) const;

 private:
  triggers::TriggerDefinition definition_;
  triggers::Parameters headers_;
};

}  // namespace gantry::cli

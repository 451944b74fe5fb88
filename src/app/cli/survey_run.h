// Runs `gantry survey`: reads the groups' histories, predicts each, and prints the result.
#pragma once

#include "cli/output.h"
#include "cli/prometheus_options.h"
#include "survey/estimate.h"

namespace gantry::cli {

struct SurveyOptions {
  PrometheusOptions prometheus;
  std::string cluster_label;
  std::vector<std::string> manifests;
  bool is_example = false;
  survey::Assumptions assumptions;
  std::string report_file;
  Format format = Format::table;
};

// Blocks. If failed queries leave some groups unread, it prints the others and then fails.
Result<void> run_survey(const SurveyOptions& options);

}  // namespace gantry::cli

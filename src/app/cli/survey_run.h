// Runs `gantry survey`: reads the groups' histories, predicts each, and prints the result.
#pragma once

#include "cli/output.h"
#include "cli/prometheus_load.h"
#include "survey/prediction.h"

namespace gantry::cli {

struct SurveyOptions {
  PrometheusOptions prometheus;
  std::string cluster_label;
  bool is_example = false;
  survey::Assumptions assumptions;
  std::string report_file;
  Format format = Format::table;
};

// Blocks. It fails only if no group could be read, or the report cannot be written.
Result<void> run_survey(const SurveyOptions& options);

}  // namespace gantry::cli

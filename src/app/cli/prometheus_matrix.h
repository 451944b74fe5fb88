// Reads the result of a range query onto the grid of a survey.
#pragma once

#include "cli/prometheus_client.h"
#include "survey/queries.h"

namespace gantry::cli {

// A point without a sample is NaN. Errors: those of PrometheusClient::read_range().
Result<survey::Matrix> read_matrix(PrometheusClient& client, const survey::Query& query);

}  // namespace gantry::cli

// The response of every role's /metrics route.
#pragma once

#include <string>

#include "http/message.h"

namespace gantry::http {

// Sets the labels of gantry_build_info. Call it before any server starts.
void set_build_info(std::string version, std::string commit);

// `series`, in the Prometheus text format, followed by gantry_build_info and the standard process_* metrics.
Response metrics_response(std::string series);

}  // namespace gantry::http

// An HTTP request for the Kafka worker threads, which have no event loop. Internal to this folder.
#pragma once

#include <string>

#include "http/client.h"
#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

// As http::get, with the time until `deadline` as its timeout.
Result<http::GetResult> blocking_request(std::string url, http::GetOptions options, Clock::time_point deadline);

}  // namespace gantry::kafka

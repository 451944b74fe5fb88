// The checks of `gantry doctor` for ports that callers without credentials can misuse. All of them only read.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <string>
#include <vector>

#include "doctor/findings.h"

namespace gantry::doctor {

// Checks the proxy or scaler that serves these metrics.
void advise_on_open_gauges(const std::string& address, std::string_view metrics, Findings& findings);

// Fetches /metrics from each "host:port" or URL, and checks it.
boost::asio::awaitable<Findings> diagnose_access(std::vector<std::string> addresses);

}  // namespace gantry::doctor

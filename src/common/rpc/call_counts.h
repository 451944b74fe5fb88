// Counts the finished calls of all gRPC servers in this process, by method and status. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "rpc/status.h"

namespace gantry::rpc {

struct CallCounts;

// Lives as long as the process. Pass only registered methods, so that clients cannot add series.
CallCounts& call_counts(std::string_view method_path);

// Null counts a call of a method that does not exist. `status` must have static storage.
void count_call(CallCounts* counts, std::string_view status);

// "DEADLINE_EXCEEDED"
std::string_view status_name(Code code);

// gantry_grpc_calls_total, in the Prometheus text format.
std::string call_series();

}  // namespace gantry::rpc

#include "rpc/call_counts.h"

#include <algorithm>
#include <array>
#include <map>
#include <mutex>
#include <vector>

#include "prometheus/text_writer.h"

namespace gantry::rpc {

struct CallCounts {
  std::vector<std::pair<std::string_view, std::uint64_t>> by_status;
};

namespace {

struct CountRegistry {
  std::mutex mutex;
  std::map<std::string, CallCounts> by_method;
};

CountRegistry& count_registry() {
  static CountRegistry registry;
  return registry;
}

}  // namespace

CallCounts& call_counts(std::string_view method_path) {
  const std::lock_guard lock(count_registry().mutex);
  return count_registry().by_method[std::string(method_path.substr(method_path.rfind('/') + 1))];
}

void count_call(CallCounts* counts, std::string_view status) {
  auto& by_status = (counts != nullptr ? *counts : call_counts("unknown")).by_status;
  const std::lock_guard lock(count_registry().mutex);
  const auto found = std::ranges::find_if(by_status, [&](const auto& entry) { return entry.first == status; });
  ++(found == by_status.end() ? by_status.emplace_back(status, 0) : *found).second;
}

std::string_view status_name(Code code) {
  static constexpr auto kNames = std::to_array<std::string_view>(
      {"OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS",
       "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED",
       "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED"});
  return kNames.at(static_cast<std::size_t>(code));
}

std::string call_series() {
  constexpr std::size_t kBytesMax = 1 << 20;
  prometheus::TextWriter out(kBytesMax);
  out.family("gantry_grpc_calls_total", prometheus::SeriesType::counter, "Finished gRPC calls, by method and status.");
  const std::lock_guard lock(count_registry().mutex);
  for (const auto& [method, counts] : count_registry().by_method) {
    for (const auto& [status, count] : counts.by_status)
      out.sample(prometheus::labels({{"method", method}, {"status", status}}), count);
  }
  return out.take();
}

}  // namespace gantry::rpc

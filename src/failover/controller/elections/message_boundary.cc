#include "controller/elections/message_boundary.h"

#include <deque>
#include <utility>

#include "controller/elections/broker_requests.h"
#include "controller/metadata/log_progress.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {

constexpr std::int64_t kBoundaryRequestMs = 1'000;

struct BoundaryCheck {
  std::string address;
  std::int32_t request_code = 0;
  std::function<bool(const Result<wire::Command>&)> passes;
};

// A broker dispatches whole messages up to its confirm offset, and reports the bytes that remain.
bool has_dispatched_all(const Result<wire::Command>& runtime_info) {
  return runtime_number(runtime_info, "dispatchBehindBytes") == 0;
}

void check_in_order(const BrokerCall& call, std::deque<BoundaryCheck> checks, const std::function<void(bool)>& done) {
  if (checks.empty()) return done(true);
  const BoundaryCheck first = checks.front();
  checks.pop_front();
  call(first.address, wire::make_request(first.request_code), kBoundaryRequestMs,
       [call, first, checks, done](const Result<wire::Command>& response) {
         if (!first.passes(response)) return done(false);
         check_in_order(call, checks, done);
       });
}

// The successor can still receive the master's confirm offset. A blocked master keeps its connections, so its own
// confirm offset moves until every slave has the whole log.
std::deque<BoundaryCheck> boundary_checks(const StoppedSet& set, bool is_master_blocked) {
  const auto has_whole_log = [log_end = set.log_end](const Result<wire::Command>& response) {
    const auto end = log_end_of(response);
    return end && end->offset == log_end;
  };
  std::deque<BoundaryCheck> checks;
  if (is_master_blocked) {
    for (const std::string& address : set.other_slave_addresses)
      checks.push_back({address, wire::request_code::kGetBrokerEpochCache, has_whole_log});
  }
  checks.push_back({set.master_address, wire::request_code::kGetBrokerRuntimeInfo, has_dispatched_all});
  checks.push_back({set.successor_address, wire::request_code::kGetBrokerRuntimeInfo, has_dispatched_all});
  return checks;
}

}  // namespace

void check_message_boundary(const BrokerCall& call, StoppedSet set, std::function<void(bool at_boundary)> done) {
  const std::string master_address = set.master_address;
  call(master_address, wire::make_request(wire::request_code::kGetBrokerConfig), kBoundaryRequestMs,
       [call, set = std::move(set), done = std::move(done)](const Result<wire::Command>& response) {
         const auto master = settings_in(response);
         if (!master) return done(false);
         check_in_order(call, boundary_checks(set, master->blocked), done);
       });
}

}  // namespace gantry::controller

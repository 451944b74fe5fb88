// Requests a consumer's status (GET_CONSUMER_RUNNING_INFO), and uses it to identify a consumer that has reconnected.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "proxy/filters/filter.h"
#include "pull_via_pop/users.h"
#include "wire/bodies/consumer.h"

namespace gantry::proxy {

// The Java client reports its status under any client ID. The Go client needs its own.
inline constexpr const char* kAnyClientId = "unknown";

using StatusReport = Result<wire::ConsumerRunningInfo>;

bool has_virtual_offsets(const wire::ConsumerRunningInfo& report);

// The error is Errc::unimplemented if the client rejects the request.
void request_status_report(remoting::Peer& client, const std::string& group, const std::string& client_id,
                           std::chrono::milliseconds timeout, std::function<void(const StatusReport&)> on_report);

struct ReconnectedClient {
  bool is_converted = false;  // Its report has virtual offsets.
  std::string client_id;      // Empty if it is unknown.
  bool can_adopt = false;     // It is a push consumer that does not broadcast, so it can be converted at any pull.
};

struct RenamedGroup {
  std::string at_client, at_brokers;
};

// Identifies a client that has not sent a heartbeat on this connection yet, which can take it 30 s. The brokers still
// list a client that a stopping proxy has moved, so its ID is the one member ID under which it reports. `done` runs once,
// within seconds.
void identify_client(const FilterContext& context, RenamedGroup group, pull_via_pop::Signer signer,
                     std::function<void(ReconnectedClient)> done);

}  // namespace gantry::proxy

// Enters client requests in the metrics and the access log. It outlives every request.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "proxy/discovery/clusters.h"
#include "proxy/protocol/active_request.h"
#include "proxy/telemetry/access_log.h"
#include "proxy/telemetry/traffic.h"

namespace gantry::proxy {

class RequestRecorder {
 public:
  explicit RequestRecorder(const Clusters& clusters) : clusters_(clusters) {}

  Result<void> open_access_log(const AccessLogConfig& config);
  // Call it once the broker is known, or with an empty name if there is none. After several calls for one request, the
  // metrics have the first broker's cluster and the access log has the last broker.
  void record(ActiveRequest& request, std::string_view broker);
  // A denied request gets the access log line of log_denial() in place of the usual one.
  void count_denied(ActiveRequest& request);
  void log_denial(const Denial& denial, const Error& error);
  using UserOfPeer = std::function<std::string_view(std::uint64_t peer_id)>;
  void name_users(UserOfPeer user_of) { user_of_ = std::move(user_of); }
  const Traffic& traffic() const { return traffic_; }

 private:
  const Clusters& clusters_;
  Traffic traffic_;
  UserOfPeer user_of_;                     // Null without access control.
  std::unique_ptr<AccessLog> access_log_;  // Null when disabled.
};

}  // namespace gantry::proxy

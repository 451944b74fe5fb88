#include "proxy/telemetry/request_recorder.h"

#include <algorithm>
#include <utility>

namespace gantry::proxy {

Result<void> RequestRecorder::open_access_log(const AccessLogConfig& config) {
  auto opened = AccessLog::open(config);
  if (!opened) return std::unexpected(opened.error());
  access_log_ = std::move(*opened);
  return {};
}

void RequestRecorder::record(ActiveRequest& request, std::string_view broker) {
  if (request.is_internal) return;
  const Cluster* owner = broker.empty() ? nullptr : clusters_.owner(broker);
  const std::string_view cluster = owner == nullptr ? std::string_view() : owner->name;
  if (std::exchange(request.is_recorded, true)) {
    if (access_log_) access_log_->goes_to(request.reply, cluster, broker);
    return;
  }
  const std::string_view topic = request.topic();
  // Mistyped names would use up the limited number of series, so lookups count by topic only while they can fail.
  const auto responds = [](const ClusterPtr& one) {
    const DiscoveryState state = one->discovery->state();
    return state == DiscoveryState::live || state == DiscoveryState::pending;
  };
  const bool is_routine_lookup =
      request.kind().answered_by == AnsweredBy::name_server && std::ranges::all_of(clusters_.all(), responds);
  request.reply.came_at(request.received_us);
  traffic_.begin(request, is_routine_lookup ? std::string_view() : topic, cluster);
  if (access_log_) access_log_->begin(request, {topic, cluster, broker}, user_of_ ? user_of_(request.from->id()) : "");
}

// Not by topic, because anybody could use up the series.
void RequestRecorder::count_denied(ActiveRequest& request) {
  if (std::exchange(request.is_recorded, true)) return;
  request.reply.came_at(request.received_us);
  traffic_.begin(request, {}, {});
}

void RequestRecorder::log_denial(const Denial& denial, const Error& error) {
  if (access_log_) access_log_->denied(denial, error);
}

}  // namespace gantry::proxy

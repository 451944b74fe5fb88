#include "scaling/delay/summary.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/words.h"

namespace gantry::scaling {
namespace {

// One reading's throughput can raise the capacity above the report. That figure is too rough to be shown.
std::string reported_evidence(const Flow& flow) {
  const double reported = flow.reported_capacity.value_or(0);
  const std::string rate = rate_text(reported / flow.mean_weight);
  if (flow.capacity.rate > reported) return fmt::format("one has just handled more than the expected {}", rate);
  if (flow.is_timed_by_commits) return fmt::format("the times of their commits show that one handles {}", rate);
  return fmt::format("the consumers report that one handles up to {}", rate);
}

std::string capacity_evidence(const Flow& flow) {
  const std::string rate = rate_text(flow.capacity.rate.value_or(0) / flow.mean_weight);
  switch (flow.capacity.basis) {
    case Capacity::Basis::configured: return fmt::format("replicaCapacity says that one handles {}", rate);
    case Capacity::Basis::reported: return reported_evidence(flow);
    case Capacity::Basis::measured: return fmt::format("one handled {} while the group was behind", rate);
    case Capacity::Basis::recovering:
    case Capacity::Basis::exploring: return fmt::format("a trial assumes that one handles {}", rate);
    case Capacity::Basis::unknown: break;
  }
  return "the capacity of one is not known yet";
}

std::string reason_for_size(const Flow& flow, const Sizing& sizing) {
  if (!sizing.reason.empty()) return sizing.reason;
  return fmt::format("messages arrive at {} and {}", rate_text(flow.arrival_rate / flow.mean_weight),
                     capacity_evidence(flow));
}

}  // namespace

std::string rate_text(double rate) {
  return rate < 100 ? fmt::format("{:.3g}/s", rate) : grouped(std::llround(std::min(rate, 1e18))) + "/s";
}

std::string request_text(const Flow& flow, int32_t requested, const Sizing& sizing) {
  const std::string replicas = requested == 0 ? "only the minimum" : plural(requested, "replica");
  if (!flow.rates_known) return fmt::format("Gantry is still measuring the arrivals, and asks for {}.", replicas);
  return fmt::format("Gantry asks for {} because {}.", replicas, reason_for_size(flow, sizing));
}

std::string summary_of(const DelayStatus& status, const Flow& flow, int32_t requested, const Sizing& sizing) {
  if (status.missed && status.wait_s.value_or(status.target_s) >= status.target_s)
    return fmt::format("The target of {} s is missed: {}.", status.target_s, status.cause_text);
  std::string request = request_text(flow, requested, sizing);
  if (!flow.rates_known) return request;
  if (!status.wait_s && flow.size.was_incomplete) return "The wait is unknown, and " + request;
  if (!status.wait_s)
    return "The wait is unknown, as nobody counts the messages that the consumers hold, and " + request;
  if (*status.wait_s > status.target_s)
    return fmt::format("The wait of {:.0f} s is above the target of {} s, and {}", std::ceil(*status.wait_s),
                       status.target_s, request);
  return fmt::format("The target of {} s {}, and {}", status.target_s,
                     status.missed ? "was missed until recently" : "is met", request);
}

}  // namespace gantry::scaling

#include "scaling/delay/summary.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/words.h"

namespace gantry::scaling {
namespace {

std::string capacity_evidence(const Flow& flow) {
  const std::string rate = rate_text(flow.capacity.rate / flow.mean_weight);
  switch (flow.capacity.basis) {
    case Capacity::Basis::configured: return fmt::format("replicaCapacity says that one handles {}", rate);
    case Capacity::Basis::reported:
      if (flow.is_timed_by_commits) return fmt::format("the times of their commits show that one handles {}", rate);
      return fmt::format("the consumers report that one handles up to {}", rate);
    case Capacity::Basis::measured: return fmt::format("one handled {} while the group was behind", rate);
    case Capacity::Basis::recovering:
    case Capacity::Basis::exploring: return fmt::format("a trial assumes that one handles {}", rate);
    case Capacity::Basis::unknown: break;
  }
  return "the capacity of one is not known yet";
}

std::string reason_for_size(const Flow& flow, const Sizing& sizing) {
  if (sizing.limited_by == MissCause::bottleneck)
    return sizing.is_probe ? "it is checking whether a bottleneck is gone" : "more did not raise the throughput";
  if (flow.single_step && flow.single_step->need == SingleStep::Need::arrivals_rose) {
    return fmt::format("arrivals are rising to about {}, and this group must grow before it has a backlog",
                       rate_text(flow.single_step->arrival_rate));
  }
  return fmt::format("messages arrive at {} and {}", rate_text(flow.arrival_rate / flow.mean_weight),
                     capacity_evidence(flow));
}

}  // namespace

std::string rate_text(double rate) {
  return rate < 100 ? fmt::format("{:.3g}/s", rate) : grouped(std::llround(std::min(rate, 1e18))) + "/s";
}

std::string summary_of(const DelayStatus& status, const Flow& flow, int32_t requested, const Sizing& sizing) {
  if (status.missed && status.wait_s.value_or(status.target_s) >= status.target_s)
    return fmt::format("The target of {} s is missed: {}.", status.target_s, status.cause_text);
  const std::string replicas = requested == 0 ? "only the minimum" : plural(requested, "replica");
  if (!flow.rates_known) return fmt::format("Gantry is still measuring the arrivals, and asks for {}.", replicas);
  const char* verdict = status.wait_s > status.target_s ? "is at risk" : "is met";
  if (status.missed) verdict = "was missed until recently";
  return fmt::format("{}, and Gantry asks for {} because {}.",
                     status.wait_s ? fmt::format("The target of {} s {}", status.target_s, verdict)
                                   : "The wait is unknown, as nobody counts the messages that the consumers hold",
                     replicas, reason_for_size(flow, sizing));
}

}  // namespace gantry::scaling

#include "scaling/delay/size/current_size.h"

#include <algorithm>
#include <limits>

namespace gantry::scaling {
namespace {

constexpr int64_t kHpaWindowMs = 300'000;  // the default for a scale-in

}  // namespace

int32_t CurrentSizeTracker::update(const FlowSample& sample, const Flow& flow) {
  std::erase_if(requests_, [&](const Request& one) { return sample.at_ms - one.at_ms > kHpaWindowMs; });
  int32_t requested = requests_.empty() ? std::numeric_limits<int32_t>::max() : std::max(1, requests_.front().replicas);
  // Several members can be one pod's. If they are several pods on one address, the HPA's window covers this reading.
  if (sample.awaits_workload && sample.hosts > 0) requested = std::min(requested, *sample.hosts);
  if (sample.workload) requested = sample.workload->desired;
  return std::min(flow.size.replicas.value_or(0), requested);
}

void CurrentSizeTracker::add_request(int64_t at_ms, int32_t replicas) {
  std::erase_if(requests_, [&](const Request& one) { return one.replicas <= replicas; });
  requests_.push_back({at_ms, replicas});
}

}  // namespace gantry::scaling

#include "scaling/delay/size/current_size.h"

#include <algorithm>

namespace gantry::scaling {
namespace {

constexpr auto kHpaWindowMs = static_cast<int64_t>(HpaTiming::kDefaultWindowSeconds * 1'000);

}  // namespace

void CurrentSizeTracker::RecentMaximum::add(int64_t at_ms, int32_t replicas) {
  std::erase_if(sizes, [&](const Size& one) { return one.replicas <= replicas; });
  sizes.push_back({at_ms, replicas});
}

std::optional<int32_t> CurrentSizeTracker::RecentMaximum::at(int64_t now_ms) {
  std::erase_if(sizes, [&](const Size& one) { return now_ms - one.at_ms > kHpaWindowMs; });
  return sizes.empty() ? std::nullopt : std::optional(sizes.front().replicas);
}

int32_t CurrentSizeTracker::update(const FlowSample& sample, const Flow& flow) {
  const int32_t members = flow.size.replicas.value_or(0);
  const int32_t requested = std::max(1, requests_.at(sample.at_ms).value_or(members));
  const int32_t size = sample.workload ? members : std::min(members, requested);
  // Several members can be one pod's. If they are several pods on one address, the HPA's window covers this reading.
  if (sample.awaits_workload && !sample.workload && sample.hosts > 0) return std::min(size, *sample.hosts);
  sizes_.add(sample.at_ms, size);
  const int32_t largest = sizes_.at(sample.at_ms).value_or(size);
  if (sample.workload || members == 0) return size;
  // Members that leave are no scale-in, until this scaler requests that too.
  return std::max(size, std::min(requested_, largest));
}

void CurrentSizeTracker::add_request(int64_t at_ms, int32_t replicas) {
  requests_.add(at_ms, replicas);
  requested_ = replicas;
}

}  // namespace gantry::scaling

#include "scaling/delay/evidence/proven_rate.h"

#include <algorithm>

namespace gantry::scaling {
namespace {

constexpr double kProofSecondsMin = 10;
constexpr double kConfirmingShare = 0.8;

}  // namespace

// Records that both arrived and were committed within a period were handled in it, whatever the commit interval.
double ProvenRate::shown_rate(const OffsetHistory& history) const {
  const OffsetHistory::Point& now = history.now();
  double rate = 0;
  for (const OffsetHistory::Point& from : history.points()) {
    const double span_s = now.at_s - from.at_s;
    if (span_s < kProofSecondsMin || from.at_s < counts_from_s_) continue;
    double handled = 0;
    for (size_t i = 0; i < now.partitions.size(); ++i)
      handled += std::max(0.0, now.partitions[i].consumed - from.partitions[i].produced);
    const Size& largest = *std::ranges::lower_bound(sizes_, from.at_s, {}, &Size::at_s);
    rate = std::max(rate, handled / span_s / largest.replicas);
  }
  return rate;
}

void ProvenRate::update(const OffsetHistory& history, const Flow& flow) {
  const double now_s = history.now().at_s;
  const int32_t replicas = std::max(flow.size.joined, flow.size.listed);
  std::erase_if(sizes_, [&](const Size& one) { return one.replicas <= replicas; });
  sizes_.push_back({now_s, replicas});
  if (!counts_from_s_) counts_from_s_ = static_cast<double>(flow.size.changed_ms) / 1'000;
  if (flow.size.has_new_pods || flow.size.was_incomplete) counts_from_s_ = now_s;
  if (flow.size.has_new_pods || now_s - proof_.at_s > kKeptSeconds) proof_ = {};

  double& proven = proof_.rate.at_least;
  if (flow.capacity.basis == Capacity::Basis::measured) proven = std::min(proven, *flow.capacity.rate);
  const double shown = shown_rate(history);
  if (shown >= kConfirmingShare * proven) proof_ = {{std::max(proven, shown)}, now_s};
}

}  // namespace gantry::scaling

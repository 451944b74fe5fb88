#include "scaling/delay/evidence/interruptions.h"

#include <algorithm>

namespace gantry::scaling {

// Brokers do not know the isolation level. A member that advances within an open transaction is not held by it.
double InterruptionTracker::mark_unreadable(const FlowSample& sample, const OffsetHistory& history, Flow& flow) {
  transactions_.resize(flow.partitions.size());
  if (history.points().size() < 2) return 0;
  const OffsetHistory::Point &now = history.now(), &before = *(&now - 1);
  double share = 0;
  for (size_t i = 0; i < transactions_.size(); ++i) {
    Transaction& state = transactions_[i];
    const bool has_advanced = now.partitions[i].consumed > before.partitions[i].consumed;
    const bool has_caught_up = now.partitions[i].consumed >= before.partitions[i].produced;
    if (has_caught_up) {
      state = Transaction::none;
    } else if (state == Transaction::open && has_advanced) {
      state = Transaction::read_past;
    }
    PartitionFlow& partition = flow.partitions[i];
    if (!sample.partitions[i].in_open_transaction || state == Transaction::read_past || !partition.stalled) continue;
    state = Transaction::open;
    partition.hold = Hold::unreadable;
    share += partition.share;
  }
  return share;
}

void InterruptionTracker::update(const FlowSample& sample, const OffsetHistory& history, bool has_stopped, Flow& flow) {
  using Cause = Interruption::Cause;
  const auto is_unread = [](const PartitionFlow& one) { return one.idle_s > 0; };
  Cause cause = Cause::none;
  if (sample.members != 0 && mark_unreadable(sample, history, flow) >= 0.5) {
    cause = Cause::open_transaction;
  } else if (flow.size.has_departed && std::ranges::any_of(flow.partitions, is_unread)) {
    cause = Cause::departed_members;
  } else if (has_stopped) {
    cause = Cause::outage;
  }
  // It ended at some time before the first reading that does not show it.
  const double now_s = history.now().at_s;
  if (cause != Cause::none || last_.lasts) last_.until_s = now_s;
  last_.lasts = cause != Cause::none;
  if (last_.lasts || now_s - last_.until_s > flow.scales.commit_gap()) last_.cause = cause;
  flow.interruption = last_;
}

const char* interruption_text(Interruption::Cause cause) {
  switch (cause) {
    case Interruption::Cause::departed_members: return "stopped members have kept their partitions";
    case Interruption::Cause::open_transaction: return "an open transaction has hidden the records";
    case Interruption::Cause::outage: return "all partitions have stood still";
    case Interruption::Cause::none: break;
  }
  return "";
}

}  // namespace gantry::scaling

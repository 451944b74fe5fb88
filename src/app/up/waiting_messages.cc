#include "up/waiting_messages.h"

#include <cmath>

#include "triggers/member_reports.h"

namespace gantry::up {

std::optional<std::vector<Scorecard::Queue>> WaitingMessages::read(const Readings& readings, std::int64_t now_ms) {
  std::vector<Scorecard::Queue> queues;
  for (const Result<lag::LagReading>& reading : readings) {
    if (reading && reading->background) continue;  // Its records wait on purpose.
    if (!reading || !reading->lag || reading->omits_held_messages()) return std::nullopt;
    for (const lag::QueueReading& queue : reading->queues) {
      if (!queue.broker_offset || !queue.lag) return std::nullopt;
      // Messages that a filter leaves out lie between the waiting ones.
      const std::int64_t consumed = *queue.broker_offset - (*queue.lag == 0 ? 0 : *queue.lag + queue.excluded);
      queues.push_back({fmt::format("{} {} {} {}", reading->group, reading->topic, queue.broker, queue.queue_id),
                        *queue.broker_offset, consumed});
    }
  }
  if (!queues.empty()) mark_started(readings, now_ms, queues);
  return queues;
}

void WaitingMessages::mark_started(const Readings& readings, std::int64_t now_ms,
                                   std::vector<Scorecard::Queue>& queues) {
  auto sample = sampler_.sample(readings, shared_queues_, now_ms);
  // A sample leaves out some Kafka topics, whose consumers give no reports anyway.
  if (!sample || (!sample->shared && sample->partitions.size() != queues.size())) return;
  sample->reports = triggers::member_reports(readings, *sample);
  const scaling::Flow flow = estimator_.update(*sample);
  if (sample->reports.empty()) return;
  const std::vector<double> shares = estimator_.waiting_shares(*sample, flow);
  for (std::size_t i = 0; i < queues.size(); ++i) {
    const double share = shares[sample->shared ? 0 : i];  // All queues of a POP group are one partition.
    Scorecard::Queue& queue = queues[i];
    queue.started = queue.produced - std::llround(share * static_cast<double>(queue.produced - queue.consumed));
  }
}

}  // namespace gantry::up

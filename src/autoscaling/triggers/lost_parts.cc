#include "triggers/lost_parts.h"

#include <algorithm>

#include "backlog/arithmetic.h"
#include "base/sweep.h"
#include "triggers/known_parts.h"

namespace gantry::triggers {
namespace {

bool has_only_a_slave(const lag::LagReading& reading) {
  return !reading.lag && std::ranges::contains(reading.unknown, lag::Cause::slave_only, &lag::Reason::cause);
}

// Empty if nothing is lost, or if only a missing permission hides it, which the consumers may well have.
std::optional<lag::Gap> loss_in(const TriggerRead& read) {
  if (read.gap && read.gap->is_denied) return std::nullopt;
  std::optional<lag::Gap> loss;
  for (const auto& reading : read.readings) {
    if (!reading) continue;
    if (std::ranges::any_of(reading->gaps, &lag::Gap::is_denied)) return std::nullopt;
    if (has_only_a_slave(*reading)) loss = lag::Gap{lag::Gap::Kind::broker, reading->unknown.front()};
  }
  return read.gap && read.gap->is_outage() ? read.gap : loss;
}

std::size_t known_queues(const TriggerRead& read) {
  std::size_t count = 0;
  for (const auto& reading : read.readings) {
    if (reading) count += std::ranges::count_if(reading->queues, [](const auto& one) { return one.lag.has_value(); });
  }
  return count;
}

void remove_lost_parts(std::vector<Result<lag::LagReading>>& readings) {
  for (auto& reading : readings) {
    if (reading && has_only_a_slave(*reading)) lag::sum_up(*reading, true);
  }
  if (!gap_in(readings)) return;
  readings = known_parts(readings);
  for (auto& reading : readings) {
    std::erase_if(reading->gaps, [](const lag::Gap& gap) { return gap.is_outage(); });
    std::erase_if(reading->queues, [](const lag::QueueReading& queue) { return !queue.lag; });
  }
  std::erase_if(readings, [](const auto& reading) { return reading->queues.empty(); });
}

}  // namespace

bool LostParts::expire(std::size_t trigger, TriggerRead& read, TimePoint now) {
  const std::optional<lag::Gap> gap = loss_in(read);
  if (!gap) {
    // A reading that has failed altogether does not show that the part is back.
    if (read.value.metrics.front().value) losses_.erase(trigger);
    return false;
  }
  const std::size_t queues = known_queues(read);
  sweep_before_insert(losses_, trigger, [now](const Loss& old) { return now - old.read_at > kHoldForEvidence; });
  Loss& loss = losses_.try_emplace(trigger, Loss{now, now, queues}).first->second;
  if (queues < loss.queues_left) loss.since = now;
  loss = {loss.since, now, queues};
  if (now - loss.since < kHoldForEvidence) return false;
  remove_lost_parts(read.readings);
  read.gap = gap_in(read.readings);
  read.lacks_part = true;
  read.notice = "a part has been missing for over an hour, and counts as empty: " + gap->reason;
  return true;
}

}  // namespace gantry::triggers

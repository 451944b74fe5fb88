#include "controller/metadata/fitness.h"

#include <fmt/format.h>

#include "controller/metadata/log_comparison.h"

namespace gantry::controller {

// A slave with renumbered queues is fit: only it knows where they end.
Fitness judge_fitness(const QueueComparison& slave) {
  std::vector<std::string> faults;
  if (slave.other_messages_at) {
    faults.push_back(fmt::format("the slave has other messages than the master from offset {}: {}",
                                 *slave.other_messages_at, kOtherMessagesRemedy));
  }
  if (!slave.differing.empty()) {
    faults.push_back(
        fmt::format("the slave holds deleted messages in {}: {}", describe_keys(slave.differing), kStaleTopicRemedy));
  }
  if (!slave.unread.empty()) {
    faults.push_back(fmt::format("the slave lacks old messages of {} that a group has not read: let it catch up",
                                 describe_keys(slave.unread)));
  }
  if (!slave.short_queues.empty()) {
    faults.push_back(fmt::format("idle queues of {} would begin again at a lower offset on the slave: {}",
                                 describe_keys(slave.short_topics()), kShortQueueRemedy));
  }
  if (!faults.empty()) return {Fitness::Verdict::unfit, std::move(faults)};
  if (slave.unknown.empty()) return {Fitness::Verdict::fit};
  return {Fitness::Verdict::unknown, {"whether the slave's queues match is unknown: " + slave.unknown}};
}

std::string_view to_string(Fitness::Verdict verdict) {
  switch (verdict) {
    case Fitness::Verdict::fit: return "fit";
    case Fitness::Verdict::unfit: return "unfit";
    case Fitness::Verdict::unknown: break;
  }
  return "unknown";
}

}  // namespace gantry::controller

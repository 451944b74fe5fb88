#include "up/phase.h"

#include "base/words.h"

namespace gantry::up {
namespace {

std::string waiting(const Situation& now) {
  std::string text = plural(now.lag, "message") + " pending";
  if (now.groups > 1) text += fmt::format(" in {}", plural(static_cast<std::int64_t>(now.groups), "group"));
  if (!now.missing_consumers.empty()) return text + "; " + now.missing_consumers;
  if (now.replicas == 0) return text + ", waiting for the first replica";
  return fmt::format("{}, {} running", text, plural(now.replicas, "replica"));
}

constexpr const char* kTriedAgain = "retrying failed messages";

std::string leaving(const Situation& now) {
  return fmt::format("scaling in from {} to {} after the cooldown", now.replicas, now.replicas_at_rest);
}

std::string without_burst(const Situation& now) {
  if (now.lag > 0) return waiting(now);
  if (now.retry > 0) return kTriedAgain;
  if (now.has_delay_target && now.replicas > 0) return fmt::format("no backlog, {} running", plural(now.replicas, "replica"));
  if (now.replicas > now.replicas_at_rest) return "no backlog, " + leaving(now);
  return "idle, waiting for messages";
}

std::string with_burst(const Situation& now, const BurstSituation& burst) {
  const std::string total = grouped(burst.total);
  if (!burst.begun) return fmt::format("preparing a burst of {} messages", total);
  if (!burst.complete()) {
    return fmt::format("sending a burst of {} messages: {} so far{}", total, grouped(burst.sent),
                       now.missing_consumers.empty() ? "" : "; " + now.missing_consumers);
  }
  if (burst.over && (now.lag > 0 || now.retry > 0 || now.replicas > now.replicas_at_rest)) return without_burst(now);
  if (now.lag > 0) return fmt::format("burst of {} sent; {}", total, waiting(now));
  if (now.retry > 0) return fmt::format("burst of {} sent; {}", total, kTriedAgain);
  if (now.replicas > now.replicas_at_rest) return fmt::format("burst of {} consumed, {}", total, leaving(now));
  if (burst.doubts.empty()) {
    return fmt::format("done: burst of {} consumed, scaled in to {}", total, now.replicas_at_rest);
  }
  return fmt::format("done: of {} messages, {}; scaled in to {}", total, burst.doubts,
                     now.replicas_at_rest);
}

}  // namespace

std::string phase_text(const Situation& now) {
  if (!now.lag_unknown.empty()) return "the lag is unknown: " + now.lag_unknown;
  if (now.burst && !now.burst->error.empty()) return "cannot send the burst: " + now.burst->error;
  if (!now.failing_workers.empty()) return now.failing_workers;
  if (!now.lag_watched) return fmt::format("{} running; no consumer group is watched", plural(now.replicas, "replica"));
  return now.burst ? with_burst(now, *now.burst) : without_burst(now);
}

std::string missing_consumers_text(const std::string& group, const GroupAtWork& now) {
  if (now.pop || now.lag.value_or(0) == 0 || now.consumers != 0 || now.running == 0) return "";
  if (now.longest_run_s < kJoinGraceS || now.standstill_s < kJoinGraceS) return "";
  return now.running == 1
             ? fmt::format("1 replica running, but it is not a consumer of group {}", group)
             : fmt::format("{} running, but none is a consumer of group {}", plural(now.running, "replica"), group);
}

}  // namespace gantry::up

#include "scaling/delay/size/plan_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/words.h"
#include "scaling/delay/summary.h"

namespace gantry::scaling {
namespace {

std::string amount_text(double messages) { return grouped(std::llround(std::min(messages, 1e18))); }

std::string shortfall_text(const Shortfall& one, const Situation& at) {
  const std::string size =
      fmt::format("with {} ({})", plural(one.replicas, "replica"), rate_text(at.throughput[one.replicas]));
  const std::string due = amount_text(one.due), handled = amount_text(one.handled);
  switch (one.of) {
    case Shortfall::Of::backlog:
      return fmt::format("{}: {} waiting messages are due within {:.0f} s, and only {} would be handled", size, due,
                         one.seconds, handled);
    case Shortfall::Of::burst:
      return fmt::format(
          "{}: {} waiting + {} expected messages are due within {:.0f} s, and only {} would be handled, even with a "
          "scale-out to {} at the next reading",
          size, amount_text(at.backlog), amount_text(one.due - at.backlog), one.seconds, handled,
          rate_text(std::ranges::max(at.throughput)));
    case Shortfall::Of::rate:
      return fmt::format("{}: at the present rate, {} messages are due within {:.0f} s, and only {} would be handled",
                         size, due, one.seconds, handled);
    case Shortfall::Of::reserve:
      return fmt::format("{}: with a reserve, {} messages are due within {:.0f} s, and only {} would be handled", size,
                         due, one.seconds, handled);
    case Shortfall::Of::replay:
      return fmt::format("{}: messages of the last {:.0f} s would have waited for over {:.0f} s", size, one.seconds,
                         one.due);
    case Shortfall::Of::record:
      return fmt::format(
          "{}: a poll can take longer than the target, so {:.0f} s of arrivals are recorded first, and "
          "{:.0f} s have been",
          size, one.seconds, one.handled);
    case Shortfall::Of::payback: break;
  }
  return fmt::format("{}: the scale-in pays after {:.0f} s, and {:.0f} s are recorded since the last scale-out", size,
                     one.seconds, one.handled);
}

}  // namespace

std::vector<std::string> plan_lines(const Plan& plan, const Situation& at, const ArrivalLog& log) {
  std::vector<std::string> lines;
  if (plan.bursts) {
    lines.push_back(fmt::format(
        "the last {:.0f} min had {}, which need {}; these are idle for {:.0f} s for each burst, and following the "
        "bursts pays only beyond {:.0f} s",
        log.length_s() / 60, plural(plan.bursts->count, "burst"), plural(plan.bursts->replicas, "replica"),
        plan.bursts->idle_s, plan.bursts->limit_s));
  }
  if (plan.current) lines.push_back(shortfall_text(*plan.current, at));
  if (plan.smaller) lines.push_back(shortfall_text(*plan.smaller, at));
  const std::string size =
      fmt::format("{} ({})", plural(plan.replicas, "replica"), rate_text(at.throughput[plan.replicas]));
  if (plan.payback) {
    const std::string window =
        at.hpa.window_s > 0 ? fmt::format(", towards which the window of {:.0f} s counts", at.hpa.window_s) : "";
    lines.push_back(fmt::format(
        "shrinking to {}, which would have been enough for {:.0f} s of start-up + {:.0f} s x {} / {} = {:.0f} s{}",
        size, at.startup_s, plan.payback->change_s, at.replicas, at.replicas - plan.replicas, plan.payback->seconds,
        window));
  } else {
    lines.push_back(fmt::format("{} {}", plan.replicas > at.replicas ? "growing to" : "keeping", size));
  }
  return lines;
}

std::string plan_reason(const Plan& plan, const Situation& at, double weight) {
  const std::optional<Shortfall>& cause = plan.current ? plan.current : plan.smaller;
  if (plan.bursts && !plan.current && plan.replicas == plan.bursts->replicas)
    return "bursts are too frequent to follow, and this size is enough for them";
  if (!cause || plan.payback) return {};
  switch (cause->of) {
    case Shortfall::Of::backlog:
      return fmt::format("a backlog of {} must be consumed in time", amount_text(at.backlog / weight));
    case Shortfall::Of::burst: return "with fewer, a later scale-out would be too late for the expected messages";
    case Shortfall::Of::payback: return "a scale-in has not paid for the change yet";
    case Shortfall::Of::record: return "a scale-out could not help in time, and batches may not have been seen yet";
    default: return {};
  }
}

}  // namespace gantry::scaling

#include "scaler/observe/comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>

#include "base/duration.h"
#include "base/json_members.h"
#include "base/words.h"

namespace gantry::scaler {
namespace {

constexpr double kHourSeconds = 3'600;

double late_ratio(const ObservedTotals& totals, const ObservedTotals::Side& side) {
  return totals.messages > 0 ? std::min(1.0, side.late_messages / totals.messages) : 0;
}

std::string cost_sentence(const Comparison& comparison) {
  const ObservedTotals& totals = comparison.totals;
  return fmt::format(" In {} it used {:.2f} replica-hours, and Gantry would have used {}{:.2f}.",
                     duration_text(totals.seconds), totals.real.replica_seconds / kHourSeconds,
                     comparison.totals_are_bounds() ? "at most " : "", totals.predicted.replica_seconds / kHourSeconds);
}

std::string wait_sentence(const Comparison& comparison) {
  const auto waits = [&](const ObservedTotals::Side& side) {
    std::string text = fmt::format("{:.0f} s", side.worst_wait_s);
    if (comparison.target_s) text += fmt::format(" ({:.1f} % late)", 100 * late_ratio(comparison.totals, side));
    return text;
  };
  std::string text = " Its longest wait was " + waits(comparison.totals.real);
  if (!comparison.totals_are_bounds()) text += ", and would have been " + waits(comparison.totals.predicted);
  if (comparison.includes_handling)
    text += ". Only committed offsets are known, so the real waits include the handling time";
  return text + ".";
}

template <class Totals, class Visit>
void visit_totals(Totals& totals, Visit visit) {
  visit("seconds", totals.seconds);
  visit("bounded_seconds", totals.bounded_seconds);
  visit("messages", totals.messages);
  for (const auto& [name, side] : {std::pair("real", &totals.real), std::pair("predicted", &totals.predicted)}) {
    visit(fmt::format("{}_replica_seconds", name), side->replica_seconds);
    visit(fmt::format("{}_late_messages", name), side->late_messages);
    visit(fmt::format("{}_worst_wait_s", name), side->worst_wait_s);
  }
}

}  // namespace

void ObservedTotals::add(const ObservedTotals& other) {
  seconds += other.seconds;
  bounded_seconds += other.bounded_seconds;
  messages += other.messages;
  for (const auto& [to, from] : {std::pair(&real, &other.real), std::pair(&predicted, &other.predicted)}) {
    to->replica_seconds += from->replica_seconds;
    to->late_messages += from->late_messages;
    to->worst_wait_s = std::max(to->worst_wait_s, from->worst_wait_s);
  }
}

std::string comparison_text(const Comparison& comparison) {
  const auto size_text = [](std::optional<std::int32_t> size) {
    return size ? plural(*size, "replica") : std::string("an unknown size");
  };
  const bool is_bound = comparison.is_bound && comparison.predicted.replicas;
  std::string text = fmt::format("Observed only: the workload has {}, and Gantry would choose {}{}.",
                                 size_text(comparison.real.replicas), is_bound ? "at most " : "",
                                 size_text(comparison.predicted.replicas));
  if (comparison.totals.seconds > 0) text += cost_sentence(comparison) + wait_sentence(comparison);
  if (is_bound) {
    text +=
        " A replica's capacity is unknown, because the consumers report none and have always kept up. For an exact "
        "prediction, set replicaCapacity, or lower the replicas until a backlog lasts for two minutes.";
  }
  return text;
}

boost::json::object comparison_json(const Comparison& comparison) {
  using boost::json::value;
  const auto side = [&](const Comparison::Side& now, const ObservedTotals::Side& total, bool has_waits) {
    has_waits = has_waits && comparison.totals.seconds > 0;
    return boost::json::object{
        {"replicas", or_null(now.replicas)},
        {"wait_s", or_null(now.wait_s)},
        {"replica_hours", total.replica_seconds / kHourSeconds},
        {"worst_wait_s", has_waits ? value(total.worst_wait_s) : value()},
        {"late_ratio", has_waits && comparison.target_s ? value(late_ratio(comparison.totals, total)) : value()}};
  };
  return {{"seconds", comparison.totals.seconds},
          {"upper_bound", comparison.is_bound || comparison.totals_are_bounds()},
          {"real", side(comparison.real, comparison.totals.real, true)},
          {"predicted", side(comparison.predicted, comparison.totals.predicted, !comparison.totals_are_bounds())}};
}

boost::json::object totals_json(const ObservedTotals& totals) {
  boost::json::object object;
  visit_totals(totals, [&](std::string_view name, double number) { object[name] = number; });
  return object;
}

ObservedTotals read_totals(const boost::json::object& object) {
  ObservedTotals totals;
  visit_totals(totals, [&](std::string_view name, double& number) {
    const boost::json::value* value = object.if_contains(name);
    if (value != nullptr && value->is_number()) number = std::clamp(value->to_number<double>(), 0.0, 1e18);
  });
  return totals;
}

}  // namespace gantry::scaler

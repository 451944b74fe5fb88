#include "scaler/events/event.h"

#include <fmt/format.h>

#include <boost/json/object.hpp>

#include "base/escape.h"
#include "base/json_text.h"
#include "base/rfc3339.h"
#include "base/utf8.h"

namespace gantry::scaler {
namespace {

constexpr std::string_view kEventComponent = "gantry-scaler";

std::string one_short_line(std::string_view text) {
  constexpr std::string_view kCut = " ...";
  std::string line = escape_line(text);
  if (line.size() <= ObjectEvent::kMessageBytesMax) return line;
  std::size_t end = 0;
  for (std::size_t next = 0; next + kCut.size() <= ObjectEvent::kMessageBytesMax;) {
    end = next;
    next += next_code_point(std::string_view(line).substr(next)).bytes;
  }
  return line.substr(0, end).append(kCut);
}

}  // namespace

std::string_view to_string(EventReason reason) {
  switch (reason) {
    case EventReason::invalid_trigger: return "InvalidTrigger";
    case EventReason::reading_unknown: return "ReadingUnknown";
    case EventReason::trigger_recovered: return "TriggerRecovered";
    case EventReason::delay_target_missed: return "DelayTargetMissed";
    case EventReason::delay_target_met: return "DelayTargetMet";
    case EventReason::members_mismatch: return "MembersMismatch";
    case EventReason::members_match: return "MembersMatch";
    case EventReason::scaled: break;
  }
  return "Scaled";
}

std::string event_name(const ObjectEvent& event) {
  constexpr std::size_t kPrefixBytesMax = 200;  // A name has at most 253.
  std::string prefix = event.object_name.substr(0, kPrefixBytesMax);
  while (prefix.ends_with('.') || prefix.ends_with('-')) prefix.pop_back();
  const std::string identity = fmt::format("{} {} {}", event.object_uid, to_string(event.reason), event.occurrence);
  return fmt::format("{}.gantry-{:016x}", prefix, std::hash<std::string>()(identity));
}

std::string event_json(const ObjectEvent& event, std::string_view host) {
  using boost::json::object;
  const std::string time = rfc3339_text(event.at_ms);
  const bool warning = event.reason == EventReason::invalid_trigger || event.reason == EventReason::reading_unknown ||
                       event.reason == EventReason::delay_target_missed ||
                       event.reason == EventReason::members_mismatch;
  return json_text(object{
      {"apiVersion", "v1"},
      {"kind", "Event"},
      {"metadata", object{{"name", event_name(event)}, {"namespace", event.namespace_name}}},
      {"involvedObject", object{{"apiVersion", "keda.sh/v1alpha1"},
                                {"kind", "ScaledObject"},
                                {"namespace", event.namespace_name},
                                {"name", event.object_name},
                                {"uid", event.object_uid}}},
      {"type", warning ? "Warning" : "Normal"},
      {"reason", to_string(event.reason)},
      {"message", one_short_line(event.message)},
      {"source", object{{"component", kEventComponent}, {"host", host}}},
      {"reportingComponent", kEventComponent},
      {"reportingInstance", host},
      {"firstTimestamp", time},
      {"lastTimestamp", time},
      {"count", 1},
  });
}

}  // namespace gantry::scaler

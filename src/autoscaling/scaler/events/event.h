// A Kubernetes Event on a ScaledObject, and its form on the wire. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gantry::scaler {

enum class EventReason : std::uint8_t {
  invalid_trigger,
  reading_unknown,
  trigger_recovered,
  delay_target_missed,
  delay_target_met,
  members_mismatch,
  members_match,
  scaled,  // the last
};

struct ObjectEvent {
  static constexpr std::size_t kMessageBytesMax = 1'024;  // Kubernetes' limit; a longer message is cut.

  std::string namespace_name;
  std::string object_name;
  std::string object_uid;  // `kubectl describe` selects Events by it.
  EventReason reason = EventReason::scaled;
  // Equal on all replicas of the scaler for the same occurrence. It determines the Event's name, so the API server
  // rejects the second copy.
  std::string occurrence;
  std::string message;
  std::int64_t at_ms = 0;  // Unix time
};

std::string_view to_string(EventReason reason);

std::string event_name(const ObjectEvent& event);

// A core/v1 Event. `host` names the replica that reports it.
std::string event_json(const ObjectEvent& event, std::string_view host);

}  // namespace gantry::scaler

// What a lag is worth, and which evidence it lacks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gantry::lag {

enum class Certainty {
  complete,     // Everything was counted, although some figures may be estimates.
  lower_bound,  // At least this many messages wait. It must never shrink or deactivate a workload.
  unknown,
};

// Why a lag is only a lower bound.
struct Gap {
  enum class Kind { broker, partition, topic, storage, permission, reports };  // The most serious is first.

  Kind kind = Kind::broker;
  std::string reason;                          // For people.
  std::optional<std::int64_t> messages_max{};  // That it can hide, if the offsets show a limit.
  bool is_denied = false;                      // The lost server responds, but refuses this user.

  // Whether a server or a topic is lost. Only that counts as a failure, and sets off an object's fallback.
  bool is_outage() const { return kind <= Kind::storage; }
  bool operator==(const Gap&) const = default;
};

// The names in JSON and in metrics.
constexpr std::string_view to_string(Certainty certainty) {
  switch (certainty) {
    case Certainty::complete: return "complete";
    case Certainty::lower_bound: return "lower_bound";
    case Certainty::unknown: break;
  }
  return "unknown";
}

constexpr std::string_view to_string(Gap::Kind kind) {
  switch (kind) {
    case Gap::Kind::broker: return "broker";
    case Gap::Kind::partition: return "partition";
    case Gap::Kind::topic: return "topic";
    case Gap::Kind::storage: return "storage";
    case Gap::Kind::permission: return "permission";
    case Gap::Kind::reports: break;
  }
  return "reports";
}

}  // namespace gantry::lag

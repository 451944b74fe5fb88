// Decides when one kind of a trigger's problems, and its recovery, become Events. It tracks only triggers that have had
// the problem. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "scaler/events/event.h"
#include "scaler/replicas.h"
#include "scaler/scaled_objects.h"

namespace gantry::scaler {

class TriggerHealth {
 public:
  // A trigger gets one Event per reason in each such window of the clock. The window is part of the Event's name, so
  // the limit holds for all replicas together. A change that has to wait is reported in the next window.
  static constexpr std::int64_t kWindowMs = 60'000;
  static constexpr std::int64_t kNewCauseAfterMs = 300'000;  // for a lasting error whose text has changed
  static constexpr std::int64_t kRepeatAfterMs = 1'800'000;  // The API server deletes Events after an hour.
  static constexpr std::int64_t kObjectWaitMs = 30'000;      // for the watch to deliver a new ScaledObject
  static constexpr std::int64_t kForgetAfterMs = 3'600'000;  // without a request from KEDA

  using Redact = std::function<std::string(const std::string&)>;

  // `healthy` is the reason of the Event that ends the problem.
  explicit TriggerHealth(EventReason healthy = EventReason::trigger_recovered) : healthy_(healthy) {}

  // Takes the record after a request that failed, or that succeeded after a failure. Beyond
  // ScaledObjects::kTriggersMax, further triggers are ignored.
  void observe(const TriggerRecord& record, const Redact& redact);

  // The same for any problem. `describe` runs if there is something to report, and another `cause` is another problem.
  void observe(const TriggerRecord& record, EventReason reason, std::string_view cause,
               const std::function<std::string()>& describe);

  std::vector<ObjectEvent> take_due(const Replicas& replicas, std::int64_t now_ms);

 private:
  struct Status {
    EventReason reason = EventReason::trigger_recovered;
    std::size_t error_hash = 0;
    std::int64_t at_ms = 0;
  };
  struct Tracked {
    Status observed;
    std::string message;
    bool pending = false;  // `observed` has not been compared with `reported` yet
    Status reported;
    ObjectIdentity object;  // that `reported` and `windows` refer to
    std::array<std::int64_t, std::to_underlying(EventReason::scaled)> windows{};  // of the last Event, by reason
  };

  std::optional<ObjectEvent> decide(const ScaledObjects::Key& key, Tracked& trigger, const ObjectIdentity& object,
                                    std::int64_t now_ms) const;

  EventReason healthy_;
  std::map<ScaledObjects::Key, Tracked> triggers_;
};

}  // namespace gantry::scaler

// A delay target's status as text, JSON and metrics, the same in the scaler and in `gantry up`.
#pragma once

#include <array>
#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "scaling/delay_status.h"
#include "scaling/reading.h"

namespace gantry::triggers {

// The status in `reading`. Without one, as after a failed reading, only the target is known.
scaling::DelayStatus delay_status_of(double target_s, const scaling::TriggerReading* reading);

// Empty while the wait is unknown, unless a miss is going on.
std::optional<bool> is_missed(const scaling::DelayStatus& status);

// "the target of 60 s is missed: queue broker-a:5 is blocked (longest wait 95 s, 12 % late)"
std::string delay_summary(const scaling::DelayStatus& status);

// The state and its reason as a sentence, with which `gantry explain` and the dashboard lead.
std::string delay_headline(const scaling::DelayStatus& status);

// "one replica handles 5 messages a second; new replicas have work after 12 s". Empty if none of this is measured.
std::string delay_measurements(const scaling::DelayStatus& status);

// `Delay` of web/src/api.ts.
boost::json::object delay_json(const scaling::DelayStatus& status);

struct DelayGauge {
  std::string_view name;  // without the role's prefix
  std::string_view help;
  std::optional<double> (*value)(const scaling::DelayStatus&);  // empty: unknown, so there is no sample
};

extern const std::array<DelayGauge, 8> kDelayGauges;

}  // namespace gantry::triggers

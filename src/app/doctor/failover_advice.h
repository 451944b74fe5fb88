// What the settings of brokers in controller mode, and of their controllers, cost when a master fails: which of them let
// acknowledged messages be lost, and which let nobody write. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "doctor/findings.h"
#include "controller/config/properties.h"
#include "wire/broker_config.h"

namespace gantry::doctor {

// Of a broker's settings (request 26). Adds nothing for one that is not in controller mode; else what it found, and
// returns its controllers. `what`: as the broker is called in findings. `version`: from the response's header.
std::vector<std::string> advise_on_broker(std::string_view what, const wire::BrokerConfig& settings,
                                          std::int32_t version, Findings& findings);

// Fails for an Apache master whose disk is too full to accept sends. Adds nothing if `runtime_info` has no disk ratio.
void advise_on_disk(std::string_view what, const wire::BrokerConfig& settings,
                    const std::map<std::string, std::string>& runtime_info, Findings& findings);

// Of a controller's settings (request 1010).
void advise_on_controller(std::string_view what, const controller::Properties& settings, Findings& findings);

}  // namespace gantry::doctor

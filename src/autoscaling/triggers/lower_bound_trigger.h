// Applies lower_bound.h to the readings of a trigger, after all its other options.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <unordered_map>

#include "triggers/lower_bound.h"

namespace gantry::triggers {

// They have to outlive their triggers: the scaler binds a trigger again for each request.
struct LastResponses {
  struct Entry {
    LastResponse response;
    std::chrono::steady_clock::time_point at;
  };
  std::unordered_map<std::size_t, Entry> by_trigger;  // By a hash of the options.
  // When a lower bound last asked for more replicas, by Scale::formula_object.
  std::unordered_map<std::string, std::chrono::steady_clock::time_point> growth_by_formula;
};

std::shared_ptr<Trigger> with_lower_bounds(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                                           std::shared_ptr<LastResponses> responses);

}  // namespace gantry::triggers

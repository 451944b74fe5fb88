// The scaler's response to `gantry explain`, in the same form as the `scaled_objects` of `gantry up`. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string_view>
#include <vector>

#include "scaler/replicas.h"
#include "scaler/scaled_objects.h"

namespace gantry::scaler {

inline constexpr std::size_t kExplainedObjectsMax = 500;  // The field `left_out` counts the others.

// `wanted` is NAMESPACE/NAME, a NAME in any namespace, or empty for all. `peers` are the other replicas' responses: of
// each object, the most recently polled explanation counts. Errors: not_found, if a name matches nothing.
Result<boost::json::object> explanations_json(const ScaledObjects& objects, const Replicas& replicas,
                                              std::string_view wanted, std::int64_t now_ms,
                                              const std::vector<Result<boost::json::object>>& peers = {});

}  // namespace gantry::scaler

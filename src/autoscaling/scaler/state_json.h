// What the page of scaled objects shows, as JSON: the contract is web/src/scaler/api.ts. Unknown is null with a reason,
// never 0. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>

#include "scaler/listing.h"
#include "scaler/replicas.h"
#include "scaler/scaled_objects.h"

namespace gantry::scaler {

// Every trigger of this replica, for the `peers` of another one's list_json().
boost::json::object triggers_json(const ScaledObjects& objects, const Replicas& replicas, std::int64_t now_ms);

// The triggers of all replicas that the query chooses, and the objects that name this scaler and that none of them
// knows. It has no history, so that it may be asked every other second.
boost::json::object list_json(const ScaledObjects& objects, const Replicas& replicas, const ListQuery& query,
                              std::int64_t now_ms, const std::vector<Result<boost::json::object>>& peers = {});

// All triggers of one ScaledObject with their history. `peers` are the same from other replicas. Errors: not_found.
Result<boost::json::object> object_json(const ScaledObjects& objects, const Replicas& replicas,
                                        const std::string& namespace_, const std::string& name, std::int64_t now_ms,
                                        const std::vector<Result<boost::json::object>>& peers = {});

}  // namespace gantry::scaler

// The state of an observed workload's model, from which another model goes on. Pure.
#pragma once

#include <boost/json/object.hpp>

#include "scaling/state.h"
#include "workload_model/topic_model.h"

namespace gantry::scaler {

// Its times count from the moment at which it was taken, so none is positive.
struct Checkpoint {
  struct Group {
    workload_model::Backlog backlog;
    std::optional<double> capacity;
  };

  std::int32_t replicas = 0;
  std::vector<Group> groups;                             // one for each lag trigger
  std::vector<scaling::Recommendation> recommendations;  // in the HPA's stabilization window
  std::optional<std::int64_t> last_active_ms;            // for KEDA's cooldown
};

// How one replica of the scaler hands it to the next. Reading gives nothing if a field is missing or out of range.
boost::json::object checkpoint_json(const Checkpoint& checkpoint);
std::optional<Checkpoint> read_checkpoint(const boost::json::object& object);

}  // namespace gantry::scaler

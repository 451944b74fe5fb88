// Finds the ScaledObjects that name this scaler and that KEDA does not poll here. Pure.
//
// KEDA usually polls one replica of the scaler, so an object is not scaled only if every replica finds it silent.
#pragma once

#include "scaler/replicas.h"
#include "scaler/scaled_objects.h"

namespace gantry::scaler {

class SilenceTracker {
 public:
  // Call it at least every few minutes, because ScaledObjects forgets a trigger that is polled rarely.
  void update(const Replicas& replicas, const ScaledObjects& objects, std::int64_t now_ms);

  // The metrics gantry_scaler_object_*, as of the last update.
  std::string series() const;

 private:
  struct Tracked {
    NamingObject object;
    std::int64_t quiet_since_ms = 0;  // its last poll or pause, or else when it appeared
    bool silent = false;
  };

  std::map<std::pair<std::string, std::string>, Tracked> tracked_;
};

inline constexpr std::string_view kNotPolledNotice =
    "KEDA does not poll this object. Check scalerAddress, the certificates and the network policy; KEDA's operator "
    "logs the cause. If a scaler's node was lost, KEDA still waits for it: restart KEDA's operator, and set the "
    "chart value nodeLocal";

// A stand-in for an object that has no polled trigger. Its id is empty.
TriggerRecord unpolled_record(const NamingObject& object);

}  // namespace gantry::scaler

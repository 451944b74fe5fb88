// The most that one replica has certainly handled in a second. It outlives the scaler, but not the pods that showed it.
#pragma once

#include <deque>

#include "scaling/delay/evidence/offset_history.h"

namespace gantry::scaling {

struct Proof {
  LowerBound rate;
  double at_s = 0;  // when a replica last came near it
};

class ProvenRate {
 public:
  // It covers a weekly peak, and ends the proof of pods that were replaced while no scaler watched.
  static constexpr double kKeptSeconds = 8 * 86'400;

  // `flow` must have members. Times must not decrease.
  void update(const OffsetHistory& history, const Flow& flow);

  const Proof& proof() const { return proof_; }  // Its rate is 0 if there is none.
  void restore(const Proof& proof) { proof_ = proof; }

 private:
  struct Size {
    double at_s = 0;
    int32_t replicas = 0;
  };

  double shown_rate(const OffsetHistory& history) const;

  Proof proof_;
  std::deque<Size> sizes_;               // Each is larger than all later ones, and has the time of its last reading.
  std::optional<double> counts_from_s_;  // Earlier offsets prove nothing about today's pods.
};

}  // namespace gantry::scaling

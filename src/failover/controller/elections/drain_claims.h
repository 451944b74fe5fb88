// The brokers that `gantry controller drain` has cleared, or is clearing, for a stop. Two drains that both count on the
// other's broker would leave a set with one, so each set has at most one claim. Only the leader knows the claims.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "controller/elections/replica.h"

namespace gantry::controller {

class DrainClaims {
 public:
  // A claim ends when its brokers have stopped, or this long after it was last made.
  static constexpr MonotonicMs kClaimMs = 120'000;

  using Brokers = std::map<std::string, std::set<std::int64_t>>;  // IDs by set.
  struct Conflict {
    std::string set;
    std::string address;  // Of a broker that another drain has claimed.
    MonotonicMs left_ms = 0;
  };

  // `replica` must outlive this object.
  explicit DrainClaims(const Replica& replica) : replica_(replica) {}

  // Claims all of the brokers or none, so that two drains cannot wait for each other. Unknown ones are ignored.
  std::optional<Conflict> claim(const Brokers& brokers);
  void release(const Brokers& brokers);
  void tick();

 private:
  struct Claim {
    std::set<std::int64_t> brokers;
    MonotonicMs until = 0;
  };

  // Returns whether anything is left of the claim.
  bool prune(std::string_view name, Claim& claim) const;

  const Replica& replica_;
  std::map<std::string, Claim> claims_;  // By set.
  MonotonicMs due_ = 0;
};

}  // namespace gantry::controller

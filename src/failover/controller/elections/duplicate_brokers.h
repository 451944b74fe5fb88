// Tells a member that has moved to a new address from another broker that claims its ID. Pure.
//
// Both register from an unknown address. Only the second has run at the same time as the member. It can hold another
// history of the set, as after the controllers have lost their state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "controller/heartbeats/liveness.h"

namespace gantry::controller {

class DuplicateBrokers {
 public:
  // For this long, the member's heartbeats must go on beside the claim. A stopped broker's last ones can come late.
  static constexpr MonotonicMs kOverlapMs = 5'000;
  static constexpr MonotonicMs kForgottenAfterMs = 30'000;  // A refused broker tries again about every 8 s.
  static constexpr std::size_t kClaimsMax = 1'000;          // Further brokers count as moved.

  struct Claim {
    std::string broker_name;
    std::int64_t broker_id = 0;
    std::string member_address;
    std::string address;

    auto operator<=>(const Claim&) const = default;
  };

  // Records a heartbeat or a registration from `claim.address`, and returns whether that broker has run beside the
  // member. `member_heard_at` is the time of the member's last heartbeat.
  bool add(const Claim& claim, MonotonicMs member_heard_at, MonotonicMs now);

 private:
  struct Seen {
    MonotonicMs first = 0;
    MonotonicMs last = 0;
    std::optional<MonotonicMs> member_heard_at{};  // The first time after `first`.
    bool has_run_beside = false;
  };

  std::map<Claim, Seen> claims_;
};

}  // namespace gantry::controller

#include "controller/elections/duplicate_brokers.h"

namespace gantry::controller {

bool DuplicateBrokers::add(const Claim& claim, MonotonicMs member_heard_at, MonotonicMs now) {
  std::erase_if(claims_, [&](const auto& entry) { return now - entry.second.last > kForgottenAfterMs; });
  if (claims_.size() >= kClaimsMax && !claims_.contains(claim)) return false;
  Seen& seen = claims_.try_emplace(claim, now, now).first->second;
  seen.last = now;
  if (!seen.member_heard_at && member_heard_at > seen.first) seen.member_heard_at = member_heard_at;
  if (seen.member_heard_at && member_heard_at >= *seen.member_heard_at + kOverlapMs) seen.has_run_beside = true;
  return seen.has_run_beside;
}

}  // namespace gantry::controller

#include "controller/elections/drain_claims.h"

namespace gantry::controller {

std::optional<DrainClaims::Conflict> DrainClaims::claim(const Brokers& brokers) {
  for (const auto& [name, ids] : brokers) {
    const auto other = claims_.find(name);
    if (other == claims_.end() || !prune(name, other->second)) continue;
    for (const std::int64_t id : other->second.brokers) {
      if (ids.contains(id)) continue;
      return Conflict{name, std::string(replica_.state().find(name)->address_of(id)),
                      other->second.until - replica_.now()};
    }
  }
  for (const auto& [name, ids] : brokers) {
    if (Claim made{ids, replica_.now() + kClaimMs}; prune(name, made)) claims_[name] = std::move(made);
  }
  return std::nullopt;
}

void DrainClaims::release(const Brokers& brokers) {
  for (const auto& [name, ids] : brokers) {
    const auto held = claims_.find(name);
    if (held == claims_.end()) continue;
    for (const std::int64_t id : ids) held->second.brokers.erase(id);
  }
}

void DrainClaims::tick() {
  constexpr MonotonicMs kSweepMs = 200;  // No broker restarts faster.
  if (!replica_.leads()) claims_.clear();
  if (replica_.now() < due_) return;
  due_ = replica_.now() + kSweepMs;
  for (auto next = claims_.begin(); next != claims_.end();)
    next = prune(next->first, next->second) ? std::next(next) : claims_.erase(next);
}

bool DrainClaims::prune(std::string_view name, Claim& claim) const {
  const replication::ReplicaSet* set = replica_.state().find(name);
  if (set == nullptr || replica_.now() >= claim.until) return false;
  std::erase_if(claim.brokers, [&](std::int64_t id) {
    return set->member(id) == nullptr || !replica_.liveness().alive(set->cluster_name, name, id, replica_.now());
  });
  return !claim.brokers.empty();
}

}  // namespace gantry::controller

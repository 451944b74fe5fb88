#include "controller/elections/startup_grace.h"

#include <utility>

#include "controller/elections/broker_requests.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {

constexpr MonotonicMs kGracePassMs = 500;
constexpr std::size_t kGraceSetsPerTick = 100;
constexpr MonotonicMs kGraceRequestMs = 3'000;

// A denial by the broker's ACL counts. Another set's broker that now has the address does not.
bool is_response_of(const replication::ReplicaSet* set, const Result<wire::Command>& response) {
  const auto log = log_end_of(response);
  return response && (!log || (set != nullptr && log->is_of(set->cluster_name, set->broker_name)));
}

}  // namespace

void StartupGrace::tick() {
  if (!replica_.judges() || replica_.now() - started_ >= kRespondingMs) return unheard_.clear();
  const auto& sets = replica_.state().sets();
  auto next = sets.upper_bound(last_set_);
  if (next == sets.end()) {
    if (replica_.now() - pass_began_ < kGracePassMs) return;
    pass_began_ = replica_.now();
    next = sets.begin();
  }
  for (std::size_t visited = 0; visited < kGraceSetsPerTick && next != sets.end(); ++visited, ++next) {
    last_set_ = next->first;
    visit(next->second);
  }
}

void StartupGrace::visit(const replication::ReplicaSet& set) {
  if (!set.master_id || replica_.liveness().heard_directly(set, *set.master_id)) return;
  Unheard& unheard = unheard_[set.broker_name];
  if (unheard.master_epoch != set.master_epoch) unheard = {.master_epoch = set.master_epoch};
  if (unheard.reach != Reach::only_slaves) {
    const MonotonicMs limit = started_ + (unheard.reach == Reach::master ? kRespondingMs : kUnreachableMs);
    replica_.liveness().renew_presumption(set, *set.master_id, limit, replica_.now());
  }
  if (unheard.in_flight || in_flight_ >= kSetsAtOnce) return;
  unheard.in_flight = true;
  ++in_flight_;
  std::vector<std::string> addresses{std::string(set.master_address())};
  for (const std::int64_t id : set.sync_state_set) {
    if (id != set.master_id) addresses.emplace_back(set.address_of(id));
  }
  ask_in_turn(set.broker_name, set.master_epoch, std::move(addresses), Reach::master);
}

void StartupGrace::ask_in_turn(const std::string& set, std::int32_t master_epoch, std::vector<std::string> addresses,
                               Reach reach) {
  const std::string address = addresses.front();
  addresses.erase(addresses.begin());
  call_(address, wire::make_request(wire::request_code::kGetBrokerEpochCache), kGraceRequestMs,
        [this, set, master_epoch, addresses, reach](const Result<wire::Command>& response) {
          const bool has_responded = is_response_of(replica_.state().find(set), response);
          if (!has_responded && !addresses.empty())
            return ask_in_turn(set, master_epoch, addresses, Reach::only_slaves);
          --in_flight_;
          const auto found = unheard_.find(set);
          if (found == unheard_.end() || found->second.master_epoch != master_epoch) return;
          found->second = {.master_epoch = master_epoch, .reach = has_responded ? reach : Reach::nobody};
        });
}

}  // namespace gantry::controller

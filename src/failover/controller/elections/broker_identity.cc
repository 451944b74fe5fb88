#include "controller/elections/broker_identity.h"

#include <algorithm>
#include <utility>

#include "controller/elections/broker_requests.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {

bool sends_heartbeats_from(const Replica& replica, const replication::ReplicaSet& set, const std::string& address) {
  const Liveness& liveness = replica.liveness();
  return std::ranges::any_of(set.members, [&](const replication::Member& member) {
    return member.address == address &&
           liveness.address(set.cluster_name, set.broker_name, member.broker_id, replica.now()) == address &&
           liveness.heard_lately(set.cluster_name, set.broker_name, member.broker_id, replica.now());
  });
}

// Two installations often use the same names, such as DefaultCluster and broker-a. So the log must also end in an epoch
// in which this set had a master, or in the one that the member last reported.
bool is_members_log(const Replica& replica, const replication::ReplicaSet& set, const std::string& address,
                    const LogEnd& log) {
  const auto began_it = [&](const replication::ElectionRecord& election) {
    return election.new_master && election.master_epoch == log.epoch;
  };
  const auto reported_it = [&](const replication::BrokerFacts& member) {
    // The heartbeat of a broker without an epoch says 0.
    return set.address_of(member.broker_id) == address && member.epoch == std::max(log.epoch, 0);
  };
  return log.is_of(set.cluster_name, set.broker_name) &&
         (std::ranges::any_of(set.elections, began_it) ||
          std::ranges::any_of(replica.facts(set.broker_name), reported_it));
}

Result<void> confirm_member(const Replica& replica, const std::string& broker_name, const std::string& address,
                            const Result<wire::Command>& epoch_cache) {
  if (!epoch_cache) return std::unexpected(epoch_cache.error());
  const replication::ReplicaSet* set = replica.state().find(broker_name);
  const auto log = log_end_of(epoch_cache);
  if (set != nullptr && log && is_members_log(replica, *set, address, *log)) return {};
  return fail(Errc::unavailable, "the broker at {} sends no heartbeats as a member of {}, and {}", address, broker_name,
              succeeded(epoch_cache) ? "holds another log" : problem_of(epoch_cache));
}

}  // namespace

BrokerCall members_only(BrokerCall call, const Replica& replica, std::string broker_name) {
  return [call = std::move(call), &replica, name = std::move(broker_name)](
             const std::string& address, wire::Command request, std::int64_t timeout_ms, BrokerResponse done) {
    const replication::ReplicaSet* set = replica.state().find(name);
    if (set != nullptr && sends_heartbeats_from(replica, *set, address))
      return call(address, std::move(request), timeout_ms, std::move(done));
    call(address, wire::make_request(wire::request_code::kGetBrokerEpochCache), timeout_ms,
         [call, &replica, name, address, request = std::move(request), deadline = replica.now() + timeout_ms,
          done = std::move(done)](const Result<wire::Command>& epoch_cache) {
           if (const auto confirmed = confirm_member(replica, name, address, epoch_cache); !confirmed)
             return done(std::unexpected(confirmed.error()));
           if (request.code == wire::request_code::kGetBrokerEpochCache) return done(epoch_cache);
           call(address, request, std::max<MonotonicMs>(deadline - replica.now(), 1), done);
         });
  };
}

}  // namespace gantry::controller

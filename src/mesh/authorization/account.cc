#include "authorization/account.h"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <utility>

#include "authorization/request_rules.h"

namespace gantry::authorization {
namespace {

bool has_source_rules(const Policy& policy) {
  const auto has_sources = [](const PolicyEntry& entry) { return entry.sources.has_value(); };
  return std::ranges::any_of(policy.custom, has_sources) || std::ranges::any_of(policy.defaults, has_sources);
}

bool has_rights(const std::optional<StoredUser>& user) { return user && (user->is_super || user->has_policy()); }

// An upgrade of the broker changes how a policy is ranked, but is no change to the user.
bool is_same_user(const StoredUser& a, const StoredUser& b) {
  return std::tie(a.secret, a.is_super, a.is_disabled, a.policy->custom, a.policy->defaults) ==
         std::tie(b.secret, b.is_super, b.is_disabled, b.policy->custom, b.policy->defaults);
}

const BrokerState* state_of(const BrokerStates& brokers, std::string_view name) {
  const auto found = brokers.find(name);
  return found == brokers.end() ? nullptr : &found->second;
}

bool is_readable(const BrokerStates& brokers, std::string_view name) {
  const BrokerState* broker = state_of(brokers, name);
  return broker != nullptr && broker->is_readable;
}

// A broker without any policy is taken to be new if another one has policies. The others then decide for it.
bool is_empty_broker(const BrokerStates& brokers, const BrokerState& broker) {
  return !broker.has_policies && std::ranges::any_of(brokers | std::views::values, &BrokerState::has_policies);
}

}  // namespace

bool operator==(const Account& a, const Account& b) {
  const auto fields = [](const Account& it) {
    return std::tie(it.credentials.access_key, it.credentials.secret_key, it.refusal, it.policies, it.barred_brokers,
                    it.is_known_everywhere);
  };
  return fields(a) == fields(b);
}

bool admits_file_users(const BrokerStates& brokers) {
  bool has_other_brokers = false;
  for (const BrokerState& broker : brokers | std::views::values) {
    const bool decides = broker.users && !is_empty_broker(brokers, broker);
    if (decides && !broker.authenticates) return false;
    has_other_brokers |= !decides;
  }
  return has_other_brokers;
}

bool needs_super_user(const Account& account, const wire::Command& request) {
  return (account.has_source_rules || settles_retried_message(request)) && account.is_known_everywhere;
}

void UserRecords::add(const BrokerStates& brokers, const std::string& broker, Reading reading) {
  const auto [found, is_first] = records_.try_emplace(broker);
  Record& record = found->second;
  const bool is_unchanged = record.user && reading.user && is_same_user(*record.user, *reading.user);
  const bool is_loss = (record.user && !reading.user) || (has_rights(record.user) && !has_rights(reading.user));
  if (is_loss && reading.connection == record.connection) {
    record.is_revoked = true;
    record.is_superseded = false;
  } else if (has_rights(reading.user) || (reading.user && !record.user)) {
    record.is_revoked = false;
  }
  record.is_superseded &= record.is_revoked;
  // Accounts are compared by the addresses of their policies.
  if (is_unchanged && *record.user->policy == *reading.user->policy) reading.user->policy = record.user->policy;
  static_cast<Reading&>(record) = std::move(reading);
  record.cluster = brokers.at(broker).cluster;

  if (is_first || is_unchanged || !record.user || record.is_revoked) return;
  for (auto& [name, other] : records_) {
    if (name == broker) continue;
    other.is_superseded |= other.is_revoked ? other.cluster == record.cluster : !is_readable(brokers, name);
  }
}

void UserRecords::add_deletion(const BrokerStates& brokers, const std::string& broker, std::uint64_t connection) {
  Record& record = records_[broker];
  if (record.is_revoked && !record.user) return;
  record = {{.connection = connection}, brokers.at(broker).cluster, true};
}

bool UserRecords::differs_from_lists(std::string_view name, const BrokerStates& brokers) const {
  return std::ranges::any_of(brokers, [&](const auto& entry) {
    const auto& [broker, state] = entry;
    const auto found = records_.find(broker);
    const bool has_user = found != records_.end() && found->second.user;
    return state.users && state.is_readable && state.users->contains(name) != has_user;
  });
}

bool UserRecords::has_history(const BrokerStates& brokers) const {
  return std::ranges::any_of(records_, [&](const auto& entry) {
    const auto& [broker, record] = entry;
    return !record.is_superseded && (record.is_revoked || (record.user && !is_readable(brokers, broker)));
  });
}

class UserRecords::Resolver {
 public:
  Resolver(const UserRecords& user, const BrokerStates& brokers, bool requires_policies)
      : records_(user.records_), brokers_(brokers), requires_policies_(requires_policies) {
    for (const auto& [broker, record] : records_) {
      if (!record.is_superseded && record.is_revoked) revoked_clusters_.insert(record.cluster);
    }
    for (const auto& [broker, record] : records_) {
      if (counts(broker, record) && !revoked_clusters_.contains(record.cluster) &&
          (record.user->has_policy() || !needs_policy(broker, *record.user)))
        deciding_.emplace(broker, &record);
    }
    is_granted_ = !deciding_.empty();
    if (is_granted_) return;
    // The remaining records grant nothing, but they tell the user why.
    for (const auto& [broker, record] : records_) {
      if (counts(broker, record)) deciding_.emplace(broker, &record);
    }
  }

  std::optional<Resolved> resolve(const std::string& name) const {
    if (deciding_.empty()) return std::nullopt;
    Resolved resolved{.account = {.credentials = {.access_key = name}}};
    Account& account = resolved.account;
    for (const auto& [broker, record] : deciding_) {
      apply(broker, *record->user, account);
      resolved.read_ms = std::max(resolved.read_ms, record->at_ms);
    }
    for (const auto& [broker, record] : records_) {
      if (!is_granted_ && record.is_revoked && !record.is_superseded && !record.user)
        account.refusal = fmt::format("was deleted on broker {}", broker);
    }
    account.is_known_everywhere = true;
    for (const auto& [broker, state] : brokers_) {
      if (deciding_.contains(broker)) continue;
      if (state.users && is_barred(name, broker, state)) {
        account.barred_brokers.insert(broker);
      } else if (state.authenticates) {
        account.is_known_everywhere = false;
      }
    }
    return resolved;
  }

 private:
  bool counts(std::string_view broker, const Record& record) const {
    if (!record.user || record.is_superseded) return false;
    const BrokerState* state = state_of(brokers_, broker);
    return record.is_revoked || record.user->has_policy() || state == nullptr || !is_empty_broker(brokers_, *state);
  }

  // A broker that authenticates and has no policy at all is taken to need none.
  bool needs_policy(std::string_view broker, const StoredUser& user) const {
    const BrokerState* state = state_of(brokers_, broker);
    return !user.is_super && (requires_policies_ || user.has_policy() ||
                              (state != nullptr && state->stores_policies && !state->authenticates));
  }

  void apply(std::string_view broker, const StoredUser& user, Account& account) const {
    std::string& secret = account.credentials.secret_key;
    if (secret.empty()) secret = user.secret;
    if (secret != user.secret) account.refusal = fmt::format("has another password on broker {}", broker);
    if (user.is_disabled) account.refusal = fmt::format("is disabled on broker {}", broker);
    const auto is_same = [&](const auto& policy) { return *policy == *user.policy; };
    if (!needs_policy(broker, user) || std::ranges::any_of(account.policies, is_same)) return;
    account.policies.push_back(user.policy);
    account.has_source_rules |= has_source_rules(*user.policy);
  }

  bool is_barred(const std::string& name, const std::string& broker, const BrokerState& state) const {
    if (revoked_clusters_.contains(state.cluster)) return true;
    const auto found = records_.find(broker);
    const bool has_user = found == records_.end() ? state.users->contains(name) : found->second.user.has_value();
    if (is_empty_broker(brokers_, state)) return state.authenticates && !has_user;
    if (!has_user || (found != records_.end() && (!found->second.is_superseded || found->second.is_revoked)))
      return true;
    // It has the user, but the policy is yet to be read. Another broker of its cluster can stand in for it.
    return !state.is_readable && std::ranges::none_of(deciding_ | std::views::values, [&](const Record* record) {
      return record->cluster == state.cluster;
    });
  }

  const decltype(UserRecords::records_)& records_;
  const BrokerStates& brokers_;
  const bool requires_policies_;
  std::set<std::string_view> revoked_clusters_;
  std::map<std::string_view, const Record*> deciding_;
  bool is_granted_ = false;
};

std::optional<UserRecords::Resolved> UserRecords::resolve(const std::string& name, const BrokerStates& brokers,
                                                          bool requires_policies) const {
  return Resolver(*this, brokers, requires_policies).resolve(name);
}

}  // namespace gantry::authorization

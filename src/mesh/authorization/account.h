// One user's account, derived from what each broker stores about it. Brokers do not replicate users, so they can differ:
//
// - Every broker that has the user and its policy must allow a request.
// - A broker that lacks either is barred for this user, and does not affect requests to other brokers.
// - A deletion that the proxy has seen on one broker applies to its whole cluster.
// - A broker that cannot be read keeps its last record, so stopping it restores no access.
//
// The last two end when an administrator changes the user on another broker.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "authorization/listing.h"
#include "wire/signature.h"

namespace gantry::authorization {

// How one broker handles access control, as of its last successful reading.
struct BrokerState {
  std::string cluster;
  std::shared_ptr<const UserNames> users;  // Null if it stores none, or checks them itself and does not show them.
  bool is_readable = true;                 // The last request to it succeeded.
  bool authenticates = false;              // It rejects unsigned requests.
  bool stores_policies = false;
  bool has_policies = false;  // At least one.

  bool operator==(const BrokerState&) const = default;
};
using BrokerStates = std::map<std::string, BrokerState, std::less<>>;  // By name.

struct Account {
  wire::Credentials credentials;
  std::string refusal;                                  // Why it cannot be used. Empty if it can.
  std::vector<std::shared_ptr<const Policy>> policies;  // Each must allow. A super user has none.
  std::set<std::string, std::less<>> barred_brokers;
  bool has_source_rules = false;  // An entry depends on the caller's address.
  // The policy of every broker that checks is known, so the proxy's decision can stand in for the brokers'.
  bool is_known_everywhere = false;
};
bool operator==(const Account& a, const Account& b);

// Whether the users of --grpc-credentials apply. They reach only brokers whose users are unknown, or that authenticate.
bool admits_file_users(const BrokerStates& brokers);

// Whether a broker would wrongly reject this authorized request under the account's own key: it sees the proxy's address,
// and takes a POP retry topic for another group's. The proxy's super user then signs it.
bool needs_super_user(const Account& account, const wire::Command& request);

// What the brokers have stored under one name.
class UserRecords {
 public:
  struct Reading {
    std::optional<StoredUser> user;  // Empty if the broker does not have it.
    // A user that is missing on a new connection was not necessarily deleted: the broker may have been replaced.
    std::uint64_t connection = 0;
    std::int64_t at_ms = 0;
  };
  struct Resolved {
    Account account;
    std::int64_t read_ms = 0;  // Of the newest record that decides.
  };

  // `broker` must be one of `brokers`.
  void add(const BrokerStates& brokers, const std::string& broker, Reading reading);
  // For a name that has left a broker's list, whether or not it was read before.
  void add_deletion(const BrokerStates& brokers, const std::string& broker, std::uint64_t connection);

  // Empty if no broker has the user. With `requires_policies`, a user without a policy has no rights even where brokers
  // only authenticate.
  std::optional<Resolved> resolve(const std::string& name, const BrokerStates& brokers, bool requires_policies) const;
  bool has_record_of(std::string_view broker) const { return records_.contains(broker); }
  // Whether a readable broker's list of names contradicts the records.
  bool differs_from_lists(std::string_view name, const BrokerStates& brokers) const;
  // Whether it knows something that the brokers could not tell again: a deletion, or an unreadable broker's record.
  bool has_history(const BrokerStates& brokers) const;

 private:
  struct Record : Reading {
    std::string cluster;
    bool is_revoked = false;     // The user, or its last right, was seen to be deleted.
    bool is_superseded = false;  // By a later change on another broker.
  };
  class Resolver;

  std::map<std::string, Record, std::less<>> records_;  // By broker.
};

}  // namespace gantry::authorization

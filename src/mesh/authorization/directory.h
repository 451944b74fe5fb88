// The accounts that the proxy knows, merged from all brokers. Brokers do not replicate users or policies, so they can
// disagree. A request is then allowed only if each of them allows it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "authorization/listing.h"
#include "wire/signature.h"

namespace gantry::authorization {

// What is known of one broker.
struct Source {
  std::string broker;
  std::shared_ptr<const Listing> listing;  // Null if it stores no users, or checks them itself and does not show them.
  bool authenticates = false;              // It rejects unsigned requests.

  bool operator==(const Source&) const = default;
};

struct Account {
  wire::Credentials credentials;
  std::string refusal;                                  // Why it cannot be used. Empty if it can.
  std::vector<std::shared_ptr<const Policy>> policies;  // Each must allow. A super user has none.
  bool has_source_rules = false;                        // An entry depends on the caller's address.
  // The policy of every broker that checks is known, so the proxy's decision can stand in for the brokers'.
  bool is_known_everywhere = false;
};

struct DirectoryOptions {
  // From --grpc-credentials. They are admitted to the brokers whose users are not known.
  std::map<std::string, std::string, std::less<>> file_users;
  std::optional<wire::Credentials> own;  // The proxy's user. Empty: a super user of `file_users`, if there is one.
  bool admits_file_users = true;
  bool requires_policies = false;  // Even where brokers only authenticate.
};

class Directory {
 public:
  Directory(std::span<const Source> sources, const DirectoryOptions& options);

  const std::shared_ptr<const Account>* find(std::string_view user) const;  // Null if it is unknown.
  std::size_t size() const { return accounts_.size(); }
  bool has_stored_users() const { return has_stored_users_; }
  bool brokers_authenticate() const { return brokers_authenticate_; }
  const std::optional<wire::Credentials>& super_user() const { return super_user_; }  // The proxy's own, if it is one.

  // The key that signs an authorized request of this account. It is the account's own, unless a broker would wrongly
  // reject that: it sees the proxy's address, and takes a POP retry topic for another group's.
  const wire::Credentials& signer_of(const Account& account, const wire::Command& request) const;

 private:
  std::map<std::string, std::shared_ptr<const Account>, std::less<>> accounts_;
  std::optional<wire::Credentials> super_user_;
  bool has_stored_users_ = false;
  bool brokers_authenticate_ = false;
};

}  // namespace gantry::authorization

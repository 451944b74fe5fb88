// Reads a broker's responses about its users: the list of names, and one user with its policy.
// Errors are corrupt, and never quote the text, which holds secrets.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "authorization/policy.h"
#include "base/error.h"

namespace gantry::authorization {

using UserNames = std::map<std::string, bool, std::less<>>;  // True for a super user.

// From the response to AUTH_LIST_USER. Newer brokers leave the passwords out of it.
Result<UserNames> parse_user_names(std::string_view text);

struct UserText {
  std::string user;    // The response to AUTH_GET_USER.
  std::string policy;  // The response to AUTH_GET_ACL. Empty if the user has no policy.
  std::string cluster;
  std::int16_t broker_version = 0;
};

struct StoredUser {
  std::string secret;
  bool is_super = false, is_disabled = false;
  std::shared_ptr<const Policy> policy;  // Never null.

  bool has_policy() const { return !policy->custom.empty() || !policy->defaults.empty(); }
};

// A value that is not understood grants nothing: an unknown decision is Deny, and an unknown status disables the user.
Result<StoredUser> parse_user(const UserText& text);

}  // namespace gantry::authorization

// The users and policies that one broker stores, from its responses to AUTH_LIST_USER and AUTH_LIST_ACL.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "authorization/policy.h"
#include "base/error.h"

namespace gantry::authorization {

struct ListingText {
  std::string users;
  std::optional<std::string> policies;  // Empty if the broker has no store for them.
  std::string cluster;
  std::int16_t broker_version = 0;

  bool operator==(const ListingText&) const = default;
};

struct Listing {
  struct User {
    std::string secret;
    bool is_super = false;
    bool is_disabled = false;
    std::shared_ptr<const Policy> policy;  // Never null.
  };

  ListingText text;  // To recognise a response that has not changed.
  std::map<std::string, User, std::less<>> users;
  bool has_policies = false;  // At least one is stored.
};

// Fails with corrupt. The error never quotes the text, which holds secrets. A value that is not understood grants
// nothing: an unknown decision is Deny, and an unknown status disables the user.
Result<Listing> parse_listing(ListingText text);

}  // namespace gantry::authorization

// The ACL users in whose name the proxy may sign. A signature covers the request's fields, so a pull's signature is of
// no use for the POP that replaces it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "wire/signature.h"

namespace gantry::pull_via_pop {

using Signer = std::optional<wire::Credentials>;  // Empty for a client that does not sign.

class Users {
 public:
  // Reads lines of ACCESS_KEY:SECRET_KEY, blank lines and # comments. Errors name the line, but never its content.
  static Result<Users> parse(std::string_view text);

  // Verifies the request's signature, if it has one. Fails with unauthenticated.
  Result<Signer> authenticate(const wire::Command& request) const;
  bool is_current(const Signer& signer) const;  // Whether it is one of these keys.
  const std::map<std::string, std::string, std::less<>>& secrets() const { return secrets_; }

 private:
  std::map<std::string, std::string, std::less<>> secrets_;  // By access key.
};

}  // namespace gantry::pull_via_pop

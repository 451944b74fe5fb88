// Maps the identities of workloads to ACL users, whose policies then apply.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/error.h"

namespace gantry::authorization {

class Identities {
 public:
  // Reads lines of "SPIFFE_ID USER", blank lines and # comments. Errors name the line.
  static Result<Identities> parse(std::string_view text);

  std::string_view user_of(std::string_view identity) const;  // Empty if it has none.
  static Error without_user(std::string_view identity);

 private:
  std::map<std::string, std::string, std::less<>> users_;
};

}  // namespace gantry::authorization

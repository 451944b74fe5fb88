// The requests with which the proxy reads a broker's users and policies.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <optional>
#include <string>
#include <vector>

#include "authorization/listing.h"
#include "remoting/client.h"
#include "wire/signature.h"

namespace gantry::proxy {

using AclReader = std::optional<wire::Credentials>;  // Empty: requests are not signed.

struct BrokerAcl {
  AclReader reader;                  // The first that the broker accepted.
  std::optional<std::string> users;  // Their list. Empty if it stores no users, or hides them.
  bool hides_users = false;          // It knows a reader, but permits none to list its users.
  bool stores_policies = false, has_policies = false;
};

// Tries the readers in turn. An error means that nothing is known about the broker's access control. The policies are
// not listed again if the broker is known to have some.
boost::asio::awaitable<Result<BrokerAcl>> read_broker_acl(remoting::Client& client, std::string address,
                                                          std::vector<AclReader> readers, bool has_policies);

// Reads one user by name, and its policy if the broker stores policies. Empty if the broker has no such user.
boost::asio::awaitable<Result<std::optional<authorization::UserText>>> read_user(remoting::Client& client,
                                                                                 std::string address, AclReader reader,
                                                                                 std::string name,
                                                                                 bool stores_policies);

}  // namespace gantry::proxy

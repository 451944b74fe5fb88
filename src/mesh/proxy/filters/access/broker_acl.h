// Reads the users and policies of one broker.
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
  AclReader reader;                                // The first that the broker accepted.
  std::optional<authorization::ListingText> text;  // Empty if it stores no users, or hides them.
  bool hides_users = false;                        // It knows a reader, but permits none to list its users.
};

// Tries the readers in turn. An error means that nothing is known about the broker's access control.
boost::asio::awaitable<Result<BrokerAcl>> read_broker_acl(remoting::Client& client, std::string address,
                                                          std::vector<AclReader> readers);

}  // namespace gantry::proxy

// What `gantry controller elect` and `drain` share: reading a replica set from the leader, and changing its master.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "cli/commands/controller_requests.h"
#include "controller/maintenance/set_status.h"

namespace gantry::cli {

// Sends requests to the controllers' leader, and looks for it again after one fails.
class LeaderRequests {
 public:
  explicit LeaderRequests(ClientPtr client) : client_(std::move(client)) {}

  boost::asio::awaitable<Result<boost::json::value>> call(std::int32_t code, std::string body,
                                                          std::chrono::milliseconds timeout);
  boost::asio::awaitable<Result<controller::SetStatus>> read_set(std::string name);
  // A planned switch to `broker_id`, or an ordinary election if that is negative. Prints the leader's warnings.
  // `alternatives`: see PlannedSwitches::Request.
  // Returns {"changed", "master_id", "master_address", "master_epoch"}.
  boost::asio::awaitable<Result<boost::json::value>> elect(std::string cluster, std::string set, std::int64_t broker_id,
                                                           std::vector<std::int64_t> alternatives);

 private:
  ClientPtr client_;
  std::string leader_;
};

}  // namespace gantry::cli

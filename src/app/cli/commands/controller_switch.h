// What `gantry controller elect` and `drain` share: reading a replica set from the leader, and changing its master.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/commands/controller_requests.h"
#include "controller/maintenance/set_status.h"

namespace gantry::cli {

// The value of --abort-on-loss. Without one, a switch is refused only if it is known to lose messages.
using AbortOnLoss = std::optional<bool>;
CLI::Option* add_abort_on_loss(CLI::App& command, AbortOnLoss& abort_on_loss);

// Sends requests to the controllers' leader, and looks for it again after one fails.
class LeaderRequests {
 public:
  explicit LeaderRequests(ClientPtr client) : client_(std::move(client)) {}

  boost::asio::awaitable<Result<boost::json::value>> call(std::int32_t code, std::string body,
                                                          std::chrono::milliseconds timeout);
  boost::asio::awaitable<Result<controller::SetStatus>> read_set(std::string name);
  // A planned switch to `broker_id`, or an ordinary election if that is negative. Prints the leader's warnings.
  // `alternatives`: see PlannedSwitches::Request.
  // Returns {"changed", "master_id", "master_address", "master_epoch"}. Fails with cancelled if the switch was refused
  // because of a loss.
  boost::asio::awaitable<Result<boost::json::value>> elect(std::string cluster, std::string set, std::int64_t broker_id,
                                                           std::vector<std::int64_t> alternatives,
                                                           AbortOnLoss abort_on_loss);

 private:
  // Sends the request of a planned switch, and waits for its end.
  boost::asio::awaitable<Result<boost::json::value>> request_switch(boost::json::object request);

  ClientPtr client_;
  std::string leader_;
};

}  // namespace gantry::cli

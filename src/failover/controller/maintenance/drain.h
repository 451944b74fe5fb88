// The procedure of `gantry controller drain`: moves mastership away from a broker or a host, so that it can be stopped.
// It has no socket or clock of its own.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <string>
#include <vector>

#include "base/error.h"
#include "controller/maintenance/set_status.h"

namespace gantry::controller {

struct DrainRequest {
  std::string broker;  // HOST:PORT. Ignored if `host` is set.
  std::string host;
  std::size_t min_in_sync = 2;
  std::chrono::microseconds timeout = std::chrono::seconds(60);  // For each set.
  bool cancel = false;                                           // Only releases the brokers' claims.
  std::string controller_address;                                // For the commands that messages suggest.
};

// The controllers' leader, the clock and the operator's terminal.
class DrainEnvironment {
 public:
  virtual ~DrainEnvironment() = default;

  virtual boost::asio::awaitable<Result<SetStatus>> read_set(std::string name) = 0;
  // Makes a planned switch (see PlannedSwitches::Request). Errors: timeout if the outcome is unknown, and cancelled if
  // the operator does not accept what the switch would lose.
  virtual boost::asio::awaitable<Result<boost::json::value>> switch_master(std::string set, std::int64_t broker_id,
                                                                           std::vector<std::int64_t> alternatives) = 0;
  // Sends the request that claims or releases brokers, and returns the response.
  virtual boost::asio::awaitable<Result<boost::json::value>> claim(std::string body) = 0;
  virtual boost::asio::awaitable<void> sleep(std::chrono::milliseconds time) = 0;
  virtual std::chrono::steady_clock::time_point now() const = 0;
  virtual void show(const std::string& progress) = 0;
  // Called once, unless the drain is cancelled or finds no broker. Each row has set, changed, master_id and master_address.
  virtual void show_drained(const boost::json::array& rows) = 0;
};

// Succeeds only if the brokers may be stopped. `sets`: all replica sets. `environment` must outlive the coroutine.
boost::asio::awaitable<Result<void>> drain_masters(DrainRequest request, std::vector<SetStatus> sets,
                                                   DrainEnvironment& environment);

}  // namespace gantry::controller

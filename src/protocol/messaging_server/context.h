// What the clients of one front end share.
#pragma once

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <random>
#include <set>
#include <string>

#include "messaging/status.h"
#include "messaging_server/front_end.h"
#include "net/log_limit.h"
#include "net/scope.h"
#include "queueing/broker_clocks.h"
#include "rpc/budget.h"

namespace gantry::messaging_server {

namespace v2 = messaging::v2;
using Clock = std::chrono::steady_clock;
using messaging::Failure;
using messaging::Outcome;
using messaging::reject;

class Leases;

struct Context {
  Context(boost::asio::io_context& its_io, Config its_config, Backend its_backend, rpc::BudgetLimits limits)
      : io(its_io),
        config(std::move(its_config)),
        backend(std::move(its_backend)),
        memory(limits),
        response_bytes_max(std::min(limits.one_max, limits.all_max)),
        congested_bytes(limits.all_max / 8 * 3) {}

  boost::asio::io_context& io;
  Config config;
  Backend backend;
  rpc::Budget memory;  // Requests in flight, and received messages that wait for their client. Beyond it: 42900.
  const std::size_t response_bytes_max;  // What one client can have of that.
  // Beyond this much `memory`, a large send keeps its room until its broker responds. That room is half as large as
  // `memory`, so further large sends wait at their clients before `memory` is full.
  const std::size_t congested_bytes;
  queueing::BrokerClocks broker_clocks;
  net::LogLimit log_limit;
  const std::uint32_t instance = std::random_device()();  // Tells this process from other replicas.
  std::uint64_t members = 0;                              // Member IDs issued.
  std::size_t leases = 0;                                 // Leases and logged settlements of all clients.
  std::map<std::string, int> polls_by_proxy;              // In flight.
  std::map<std::string, std::set<const Leases*>> groups;  // The members that have joined each.
  bool is_draining = false;
  net::Scope scope{io};  // Cancelled when the front end stops. The backend must not be used after that.
};

}  // namespace gantry::messaging_server

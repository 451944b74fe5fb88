// How the parts of the controller send requests to brokers and name servers, without a socket or clock of their own.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/error.h"
#include "wire/command.h"

namespace gantry::controller {

using BrokerResponse = std::function<void(const Result<wire::Command>&)>;
// Must call `done` at most once, and not from within the call. Errors: unavailable if no connection came about, and
// timeout if the request may have arrived.
using BrokerCall = std::function<void(const std::string& address, wire::Command request, std::int64_t timeout_ms,
                                      BrokerResponse done)>;

// Drops the responses that arrive after `owner` is destroyed, which ends every chain of requests that uses the result.
BrokerCall while_alive(BrokerCall call, std::weak_ptr<void> owner);

using TaskDone = std::function<void()>;
// Runs `task` for each index below `count`, at most `at_once` at a time, and then `done`. A task may end from within.
void for_each_index(std::size_t count, std::size_t at_once, std::function<void(std::size_t, TaskDone)> task,
                    TaskDone done);

bool succeeded(const Result<wire::Command>& response);
// Why a request did not succeed, with advice if the broker's ACL denied it.
std::string problem_of(const Result<wire::Command>& response);

}  // namespace gantry::controller

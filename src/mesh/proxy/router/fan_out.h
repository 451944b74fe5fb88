// Asks several brokers what a client has asked, for an answer that is made of theirs.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <optional>
#include <vector>

#include "proxy/discovery/topic_brokers.h"
#include "proxy/protocol/active_request.h"
#include "proxy/router/cluster_answers.h"
#include "proxy/upstream/broker_pool.h"
#include "wire/command.h"

namespace gantry::proxy {

struct FannedOut {
  std::vector<ClusterAnswer> answers;
  std::optional<wire::Command> refusal;  // of the last broker that had another answer than SUCCESS
};

// Removes the brokers that the request's user may not use. Returns the denial if that leaves none.
std::optional<Error> drop_barred(std::vector<BrokerAt>& brokers, const ActiveRequest& request);

// Waits for BrokerPool::gate, and fails unless it serves all of them.
boost::asio::awaitable<Result<void>> wait_for_admission(BrokerPool& pool, std::vector<BrokerAt> brokers);

// One after another, while the client may wait. Errors: there is no broker, or one has not answered. A part of the answers would be worse than none: who
// hears of a part of his group, or of its queues, takes or leaves what he should not.
boost::asio::awaitable<Result<FannedOut>> fan_out(BrokerPool& pool, wire::Command request,
                                                  std::vector<BrokerAt> brokers);

}  // namespace gantry::proxy

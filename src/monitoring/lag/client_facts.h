// Reads the facts of a topic's queues with the requests of a consumer, where the admin requests are refused
// (rocketmq/client_endpoint.h). It moves no offset, takes no message and does not join the group.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "lag/broker_facts.h"
#include "lag/source.h"
#include "lag/topic_brokers.h"
#include "rocketmq/admin.h"

namespace gantry::lag {

boost::asio::awaitable<Result<FactsByQueue>> read_client_facts(boost::asio::io_context& io,
                                                               rocketmq::AdminQueries admin, TopicBroker broker,
                                                               LagQuery query);

// No such request shows how far a consumer has pulled. Without consumers, nothing is in flight.
void forget_in_flight(std::vector<QueueReading>& queues, std::vector<std::string>& unknown);

}  // namespace gantry::lag

// Reads the facts of a topic's queues with the requests of a consumer, where the admin requests are refused
// (rocketmq/client_endpoint.h). It moves no offset, takes no message and does not join the group.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "backlog/broker_facts.h"
#include "lag/source.h"
#include "lag/topic_brokers.h"
#include "rocketmq/admin.h"

namespace gantry::lag {

boost::asio::awaitable<Result<FactsByQueue>> read_client_facts(boost::asio::io_context& io,
                                                               rocketmq::AdminQueries admin, TopicBroker broker,
                                                               LagQuery query);

}  // namespace gantry::lag

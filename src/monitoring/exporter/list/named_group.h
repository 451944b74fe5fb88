// Reads one RocketMQ group in several topics, with the reader of a single topic. Unlike the list of a whole cluster, it
// needs no permission on other groups, and works at a proxy if the topics are named.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "exporter/list/group_list.h"
#include "lag/source.h"
#include "rocketmq/cluster.h"

namespace gantry::exporter {

// Reads `query` for each of `topics`. Without any, it reads those in which the group has offsets or a subscription.
// The list has one group. Fails if no topic can be read, or if a named one does not exist.
boost::asio::awaitable<Result<GroupList>> read_named_group(std::shared_ptr<rocketmq::Cluster> cluster,
                                                           lag::LagSource& source, lag::LagQuery query,
                                                           std::set<std::string> topics);

}  // namespace gantry::exporter

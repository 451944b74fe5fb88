// Narrows a reading of a cluster to the groups that consume some topics, for `gantry lag --topic`.
#pragma once

#include "exporter/facts.h"
#include "rocketmq/admin.h"

namespace gantry::exporter {

struct TopicSelection {
  std::set<std::string> topics;
  std::set<std::string> groups;  // that subscribe to one of them, or have offsets in it, at any broker
};

// Empty without `topics`, or if a broker does not list their groups. The whole cluster must then be read.
boost::asio::awaitable<std::optional<TopicSelection>> select_groups(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                    std::set<std::string> topics,
                                                                    const ClusterFacts& facts);

// Removes the other groups from a broker's lists, with their offsets and the topics that only they use. Pure.
void keep_selected(const TopicSelection& selection, BrokerFacts& broker);

}  // namespace gantry::exporter

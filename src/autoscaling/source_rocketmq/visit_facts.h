// What decides on the visits of a RocketMQ trigger's workload.
#pragma once

#include <memory>

#include "rocketmq/cluster.h"
#include "triggers/source.h"

namespace gantry::source_rocketmq {

// `subscription` is one of the trigger's. Its topic's brokers are asked whether the group is switched off.
triggers::VisitFacts visit_facts_of(const triggers::TriggerRead& read, std::shared_ptr<rocketmq::Cluster> cluster,
                                    triggers::Subscription subscription);

// Whether a member of the group consumes the reading's topic.
bool has_members(const Result<lag::LagReading>& reading);

}  // namespace gantry::source_rocketmq

// What `gantry doctor -f` concludes from a trigger, its reading and its consumer group. Pure.
#pragma once

#include "doctor/findings.h"
#include "init/group_facts.h"
#include "init/siblings.h"
#include "source_rocketmq/rocketmq_trigger.h"
#include "triggers/source.h"

namespace gantry::doctor {

// A trigger in its ScaledObject, ScaledJob or HPA.
struct TriggerPlace {
  std::string name;  // the start of each finding's check
  std::int32_t min_replicas = 0;
  std::int32_t max_replicas = 0;
  bool is_per_replica = true;  // the target is an AverageValue
  bool is_job = false;
};

void advise_on_read_failure(const std::string& check, const Error& error, Findings& findings);

// The values that the scaler would report. Returns false if the cluster could not be read.
bool advise_on_trigger_value(const TriggerPlace& place, const triggers::TriggerInfo& info,
                             const triggers::TriggerRead& read, Findings& findings);

void advise_on_trigger_group(const TriggerPlace& place, const init::GroupFacts& facts, Findings& findings);

// The replicas that a trigger's group can keep busy.
struct TriggerWidth {
  TriggerPlace place;
  std::int32_t useful_replicas = 0;
  std::int32_t queues = 0;  // 0: they are no limit
  bool is_kafka = false;
  std::int32_t joined_replicas = 0;  // the useful replicas if all input topics were assigned together
};

TriggerWidth width_of(const TriggerPlace& place, const triggers::TriggerInfo& info, const init::GroupFacts& facts);
void advise_on_maximum(const TriggerWidth& widest, Findings& findings);

// Whether the processes of the `counted` groups run others.
void advise_on_other_groups(const TriggerPlace& object, const std::set<std::string>& counted,
                            const Result<init::GroupProcesses>& processes, Findings& findings);

void advise_on_rocketmq_trigger(const TriggerPlace& place, const source_rocketmq::RocketmqTriggerMetadata& options,
                                const init::GroupFacts& facts, Findings& findings);

}  // namespace gantry::doctor

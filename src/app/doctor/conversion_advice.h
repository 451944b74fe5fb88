// Decides whether a group can safely be given to `gantry proxy --pull-via-pop`. doctor/pull_via_pop_doctor.h collects the
// facts.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "controller/config/properties.h"
#include "doctor/findings.h"
#include "wire/bodies/consumer.h"

namespace gantry::doctor {

struct ConversionBroker {
  std::string name;
  controller::Properties settings;
  std::string release;  // Such as V5_3_3.
  bool has_slaves = false;
};

// The topics that each group of a broker is known to read. Retry topics are left out.
using TopicsByGroup = std::map<std::string, std::set<std::string>>;

// Fails for RocksDB POP mode on a broker with replicas, and otherwise adds nothing. Returns whether it failed.
bool advise_on_failover_loss(const ConversionBroker& broker, Findings& findings);

// The broker's POP and reset modes.
void advise_on_pop_modes(const ConversionBroker& broker, Findings& findings);

// Reports the other groups that use one of the group's POP retry topics. Returns whether there are any.
bool advise_on_retry_topics(const ConversionBroker& broker, const std::string& group, const TopicsByGroup& topics,
                            Findings& findings);

// `report` is empty if the client did not describe itself.
void advise_on_consumer(const wire::ConsumerConnection& group, const wire::Connection& client,
                        const std::optional<wire::ConsumerRunningInfo>& report, Findings& findings);

// For a group on only one broker: warns if one of its clients would stop behind a proxy when a second broker is added.
void advise_on_unnamed_broker(const wire::ConsumerConnection& group, Findings& findings);

// Like advise_on_consumer(), from the heartbeats alone, for a consumer whose report was not requested.
void advise_on_unasked_consumer(const wire::ConsumerConnection& group, const wire::Connection& client,
                                const std::string& why, Findings& findings);

}  // namespace gantry::doctor

// What `gantry doctor` concludes from the state of a Kafka cluster and group. Pure.
#pragma once

#include "doctor/findings.h"
#include "kafka/config/connection_settings.h"
#include "kafka/groups/group_lag.h"

namespace gantry::doctor {

void advise_on_kafka_replication(const kafka::ClusterMetadata& metadata, Findings& findings);
void advise_on_kafka_offsets(const kafka::GroupLag& group, Findings& findings);
void advise_on_kafka_members(const kafka::GroupLag& group, Findings& findings);
// For a trigger without `topic`: topics that it would count, or leave out, by mistake.
void advise_on_kafka_subscription(const kafka::GroupLag& group, const kafka::ClusterMetadata& metadata,
                                  Findings& findings);
void advise_on_kafka_topic(const std::string& topic, const Result<kafka::Properties>& config, Findings& findings);

// `changelog_records`: of the application's largest changelog partition.
void advise_on_streams_state(std::int64_t changelog_records, Findings& findings);

// `interval`: the time between two commits in one partition; empty if no two were seen.
void advise_on_commit_interval(std::optional<std::chrono::seconds> interval, Findings& findings);

}  // namespace gantry::doctor

// Turns a group's lag into the value of a trigger, by the rules of KEDA's Kafka scaler. Pure.
#pragma once

#include "scaling/reading.h"
#include "source_kafka/commit_progress.h"
#include "source_kafka/trigger_options.h"

namespace gantry::source_kafka {

// What a partition without a leader makes of the value: unknown, or a lower bound.
enum class Offline { unknown, left_out };

// `persistent_after` is for excludePersistentLag. Its default is three commit intervals, and at least 30 s.
scaling::TriggerReading trigger_value(const TriggerOptions& options, const TrackedLag& reading,
                                      std::optional<std::chrono::milliseconds> persistent_after = {},
                                      Offline offline = Offline::unknown);

// A reading in which every metric of the trigger is unknown.
scaling::TriggerReading unknown_value(const TriggerOptions& options, const std::string& reason);

// Why the group's commits do not show its lag, or an empty string.
std::string commit_notice(const kafka::GroupLag& group);

// Whether a partition counts 1, because a later consumer would skip its records.
bool awaits_first_commit(const kafka::GroupLag& group);

// Why a member must stay to keep the group's offsets, or an empty string. See kafka/reader/offset_expiry.h.
// `is_shared`: another workload keeps the group from being empty.
std::string expiring_commit(const TriggerOptions& options, const kafka::GroupLag& group, bool is_shared = false);

// The partitions that the trigger covers. Those that are between two commits have their lag and age of the last one.
kafka::GroupLag settled_lag(const TriggerOptions& options, const TrackedLag& reading);

}  // namespace gantry::source_kafka

// Selects topics by a regular expression, as a consumer's pattern subscription does. Pure.
#pragma once

#include <set>
#include <string>

#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

inline constexpr std::size_t kPatternMatchesMax = 1'000;

// The syntax is RE2's, and the whole name must match. Errors: invalid_argument.
Result<void> check_topic_pattern(const std::string& pattern);

// Kafka's internal topics never match. Errors: not_found, resource_exhausted (more than kPatternMatchesMax).
Result<std::set<std::string>> matching_topics(const std::string& pattern, const ClusterMetadata& metadata);

}  // namespace gantry::kafka

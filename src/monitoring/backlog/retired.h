// The brokers and topics that an operator has removed on purpose. They count as usual while they exist, and no reading
// waits for them once they are gone. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace gantry::lag {

inline constexpr std::string_view kRetireBrokerAdvice =
    "if it was removed on purpose, add it to retired.brokers in the scaler's configuration";
inline constexpr std::string_view kRetireTopicAdvice =
    "if it was deleted on purpose, add it to retired.topics in the scaler's configuration";

// An entry is NAME, or NAME@HOST:PORT if it applies only to the cluster with that address. Clusters often share names.
struct Retired {
  std::set<std::string> brokers{};
  std::set<std::string> topics{};
};

bool is_valid_retired_entry(std::string_view entry);

// The names that `entries` retire in the cluster with these name servers or bootstrap servers.
std::set<std::string> retired_names(const std::set<std::string>& entries, const std::vector<std::string>& addresses);

}  // namespace gantry::lag

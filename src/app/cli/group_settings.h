// The settings of a consumer group, as options of `gantry group create` and as output.
#pragma once

#include <CLI/App.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "wire/bodies/subscription_group.h"

namespace gantry::cli {

// What is empty was not given, and stays as it is.
struct GroupSettings {
  bool is_ordered = false, is_unordered = false;
  std::optional<std::int32_t> retries;
  std::vector<std::string> retry_delays;
  std::vector<std::string> retry_backoff;
  std::string consume_timeout;
  std::string lite_parent;
  std::string lite_mode;
};

void add_group_settings(CLI::App& command, GroupSettings& settings);

// The request that changes the group `current`. Its attributes are changes too: "+key" and "-key".
Result<wire::SubscriptionGroupConfig> changed_group(wire::SubscriptionGroupConfig current,
                                                    const GroupSettings& settings);
// Makes `request` create the group with the attributes of `model`, as far as it does not change them.
void copy_attributes(const wire::SubscriptionGroupConfig& model, wire::SubscriptionGroupConfig& request);
// Whether a broker that now has `stored` has understood `request`. Old ones drop the settings that they lack.
bool is_applied(const wire::SubscriptionGroupConfig& request, const wire::SubscriptionGroupConfig& stored);

boost::json::object group_settings_json(const wire::SubscriptionGroupConfig& group);

}  // namespace gantry::cli

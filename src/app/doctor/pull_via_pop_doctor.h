// The checks of `gantry doctor` for groups that a proxy serves from POP.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "doctor/group_checks.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

// Reports converted groups, half-converted groups and virtual offsets that a broker has stored. Adds nothing for
// other groups.
boost::asio::awaitable<void> check_converted_groups(std::shared_ptr<rocketmq::Cluster> cluster,
                                                    const std::vector<MasterGroups>& masters, Findings& findings);

// `gantry doctor --pull-via-pop GROUP`: checks whether the group can be converted. What cannot be checked counts as a
// failure. Errors: invalid_argument.
boost::asio::awaitable<Result<Findings>> diagnose_conversion(std::shared_ptr<rocketmq::Cluster> cluster,
                                                             std::string group);

}  // namespace gantry::doctor

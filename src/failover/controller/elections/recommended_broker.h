// The one version of Apache's broker and the one file of settings that Gantry recommends.
#pragma once

#include <string_view>

namespace gantry::controller {

inline constexpr std::string_view kRecommendedBroker = "RocketMQ 5.5.1 with deploy/rocketmq/broker.conf";

std::string_view recommended_broker_conf();  // The text of that file.

}  // namespace gantry::controller

// Which RocketMQ version introduced a request. Brokers before 4.9.1 never respond to one that they do not know. Pure.
#pragma once

#include <cstdint>

namespace gantry::rocketmq {

// As an MQVersion number, for the requests that observe a cluster. 0 if every supported broker knows it.
std::int32_t first_version_with(std::int32_t request_code);

}  // namespace gantry::rocketmq

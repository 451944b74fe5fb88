#include "rocketmq/broker_versions.h"

#include "wire/acl.h"
#include "wire/codes.h"

namespace gantry::rocketmq {

std::int32_t first_version_with(std::int32_t request_code) {
  using namespace wire::request_code;
  switch (request_code) {
    case kGetAllProducerInfo: return wire::kVersion4_9_4;
    case kGetTimerMetrics:
    case kQueryTopicsByConsumer:
    case kQuerySubscriptionByConsumer:
    case kGetTopicConfig:
    case kGetSubscriptiongroupConfig:
    case kGetAllMessageRequestMode:
    case kNotification:
    // These came later, but every 5.x broker rejects them by itself.
    case kAuthGetUser:
    case kAuthListUser:
    case kAuthListAcl: return wire::kVersion5_0_0;
    default: return 0;
  }
}

}  // namespace gantry::rocketmq

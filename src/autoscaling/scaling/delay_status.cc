#include "scaling/delay_status.h"

namespace gantry::scaling {

std::string_view to_string(MissCause cause) {
  switch (cause) {
    case MissCause::not_consuming: return "not_consuming";
    case MissCause::blocked_partition: return "blocked_partition";
    case MissCause::pods_not_starting: return "pods_not_starting";
    case MissCause::slow_partition: return "slow_partition";
    case MissCause::at_maximum: return "at_maximum";
    case MissCause::bottleneck: return "bottleneck";
    case MissCause::ordered_queues: return "ordered_queues";
    case MissCause::retry_queue: return "retry_queue";
    case MissCause::warming_up: return "warming_up";
    case MissCause::catching_up: return "catching_up";
    case MissCause::none: break;
  }
  return "none";
}

}  // namespace gantry::scaling

// Moves a running group between pull and POP (queueing/mode_record.h). It runs in the operator's command, and reaches the
// proxies through the brokers. filters/pull_via_pop/member_switch.h is the proxies' side.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <memory>
#include <string>

#include "rocketmq/cluster.h"

namespace gantry::proxy {

struct SwitchRequest {
  std::string group;
  std::string to;                                               // "pop" or "pull".
  std::chrono::microseconds timeout = std::chrono::minutes(2);  // For the consumers to finish their messages.
  bool extends_timeout = true;                    // It starts again whenever the slow consumers make progress.
  bool is_orderly = false, is_unordered = false;  // Without either, the recorded order or the proxies' flags apply.
  bool is_forced = false;                         // Skips the check, also for later members.
};

// Returns the number of consumers. `request` must outlive the call.
boost::asio::awaitable<Result<std::size_t>> run_group_switch(const SwitchRequest& request,
                                                             std::shared_ptr<rocketmq::Cluster> cluster);

}  // namespace gantry::proxy

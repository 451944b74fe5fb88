// Which request code goes to which handler.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "controller/handlers/context.h"

namespace gantry::controller {

using NeedsOperator = bool (*)(const wire::Command& request);

struct Route {
  std::int32_t code;
  std::string_view name;  // request_type of the metrics: ControllerMetricsConstant.RequestType's where Java has it
  void (*handle)(ControllerContext&, remoting::Request&&);
  NeedsOperator needs_operator = nullptr;  // null: never; guard.h
  // Controllers without keys or TLS accept such a request only from their own host. Null: never.
  NeedsOperator needs_same_host = nullptr;
  bool is_for_leader = false;  // Of such a request. A follower cannot forward it, because its host may be another.
};

std::span<const Route> routes();

}  // namespace gantry::controller

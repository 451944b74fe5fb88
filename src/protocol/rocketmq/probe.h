// The request that shows whether a broker is running. Any response counts, even a denial.
#pragma once

#include "wire/codes.h"
#include "wire/command.h"

namespace gantry::rocketmq {

// CHECK_CLIENT_CONFIG does not wait for the broker's admin threads, which one frozen consumer can occupy.
inline wire::Command probe() {
  wire::Command request = wire::make_request(wire::request_code::kCheckClientConfig);
  request.body = "{}";  // Before 5.3.0, an empty body makes the broker log an exception.
  return request;
}

}  // namespace gantry::rocketmq

// The RocketMQ status of an encoded gRPC response, for metrics.
#pragma once

#include <string_view>

namespace gantry::messaging_server {

// An rpc::ResponseStatus: "OK", "FORBIDDEN" and so on. Empty for a response without a status, such as a message.
std::string_view response_status(std::string_view response);

}  // namespace gantry::messaging_server

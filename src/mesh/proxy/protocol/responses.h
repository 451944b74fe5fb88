// Responses that the proxy builds itself.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"
#include "remoting/server.h"

namespace gantry::proxy {

// Whether a response says that something went wrong; that there are no messages yet is none of that.
bool is_failure(std::int32_t response_code);

// Whether a transport error proves that the peer did not execute the request.
bool was_not_executed(const Error& error);

// Whether the response to a send can mean that the master is changing.
bool may_be_master_change(const wire::Command& response);
// Whether the broker may have stored the send in spite of such a response, which took this long.
bool may_be_stored(const wire::Command& response, std::chrono::steady_clock::duration took);

// The retryable response for a request that `peer` ("broker" or "client") did not respond to.
wire::Command transport_failure(std::string_view peer, const Error& error);

// A pull response without messages. The consumer pulls from `offset` again at once.
wire::Command empty_pull_response(std::int64_t offset, std::string_view remark);

// Sends SUCCESS with the body, or the error.
void respond_with_body(remoting::Reply& reply, Result<std::string> body);

// The denial of a request to one of ActiveRequest::barred_brokers.
Error barred_from(std::string_view broker);

}  // namespace gantry::proxy

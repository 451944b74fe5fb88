// For requests whose response code the Go client ignores. It notices their failure only if they time out.
#pragma once

#include <cstdint>
#include <optional>

#include "net/scope.h"
#include "proxy/protocol/active_request.h"

namespace gantry::proxy {

// Delays an error response until the client has stopped waiting. Requests of other clients are not affected, nor are
// errors with another code than `only`.
void withhold_errors_from_go(net::Scope& scope, ActiveRequest& request,
                             std::optional<std::int32_t> only = std::nullopt);

}  // namespace gantry::proxy

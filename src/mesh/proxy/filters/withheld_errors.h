// For requests whose response code the Go client ignores. It notices their failure only if they time out.
#pragma once

#include "net/scope.h"
#include "proxy/protocol/active_request.h"

namespace gantry::proxy {

// Delays an error response until the client has stopped waiting. Requests of other clients are not affected.
void withhold_errors_from_go(net::Scope& scope, ActiveRequest& request);

}  // namespace gantry::proxy

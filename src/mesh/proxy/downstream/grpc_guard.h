// Authenticates and authorizes the calls of gRPC clients, and signs the requests that they lead to.
#pragma once

#include <memory>

#include "messaging_server/guard.h"
#include "proxy/filters/access/access_control.h"

namespace gantry::proxy {

std::shared_ptr<messaging_server::Guard> make_grpc_guard(AccessControl& access, const Config& config);

}  // namespace gantry::proxy

// Connects the gRPC front end to the broker's handlers, behind the same access control as its ports.
#pragma once

#include <memory>

#include "broker/access_control.h"
#include "broker/context.h"
#include "messaging_server/front_end.h"

namespace gantry::broker {

// Null if gRPC is not served. Stop the result before the arguments are destroyed.
Result<std::unique_ptr<messaging_server::FrontEnd>> start_grpc(BrokerContext& broker, const AccessControl& access);

// The secret keys of the users, by access key.
decltype(messaging_server::Config::users) grpc_users(const Config& config);

}  // namespace gantry::broker

#include "broker/grpc_backend.h"

#include <algorithm>
#include <utility>

#include "broker/clients.h"
#include "broker/config.h"
#include "broker/handlers/handlers.h"
#include "broker/table.h"

namespace gantry::broker {
namespace {

void dispatch_grpc_request(BrokerContext& broker, const AccessControl& access, remoting::Request request) {
  if (access.enabled()) {
    dynamic_cast<const remoting::GatewayPeer&>(*request.from).sign(request.command);
    if (const auto allowed = access.check(request.command); !allowed) return request.reply.fail(allowed.error());
  }
  for (const auto routes : {broker_routes(), namesrv_routes()}) {
    const auto route = std::ranges::find(routes, request.command.code, &Route::code);
    if (route != routes.end()) return route->handle(broker, std::move(request));
  }
  handle_not_supported(broker, std::move(request));
}

}  // namespace

Result<std::unique_ptr<messaging_server::FrontEnd>> start_grpc(BrokerContext& broker, const AccessControl& access) {
  messaging_server::Config config = broker.config.grpc;
  config.is_proxy = false;
  config.body_bytes_max = broker.config.message_bytes_max;
  config.users = grpc_users(broker.config);
  return messaging_server::FrontEnd::start(
      broker.io, std::move(config), broker.config.limits,
      {.dispatch = [&broker, &access](
                       remoting::Request&& request) { dispatch_grpc_request(broker, access, std::move(request)); },
       .closed = [&broker](std::uint64_t peer_id) { broker.clients.closed(peer_id); }});
}

decltype(messaging_server::Config::users) grpc_users(const Config& config) {
  decltype(messaging_server::Config::users) secrets;
  for (const User& user : config.users) secrets.emplace(user.access_key, user.secret_key);
  return secrets;
}

}  // namespace gantry::broker

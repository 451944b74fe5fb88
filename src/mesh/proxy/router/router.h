// The router stage decides who serves a request:
//
//   name server requests            NameService
//   heartbeats and member lists     GroupRouter
//   sends that may change broker    Balancer
//   requests that name no broker    TopicRouter
//   everything else                 the named broker
//
// With --failover-hold, a send first passes through FailoverHold.
#pragma once

#include "net/log_limit.h"
#include "proxy/router/balancer.h"
#include "proxy/router/failover_hold.h"
#include "proxy/router/group_router.h"
#include "proxy/router/name_service.h"
#include "proxy/router/router_context.h"
#include "proxy/router/topic_router.h"

namespace gantry::proxy {

class Router {
 public:
  Router(const RouterContext& context, NameService& names)
      : context_(context),
        names_(names),
        balancer_(context, names),
        groups_(context),
        topics_(context),
        failover_hold_(context, [this](ActiveRequest&& send) { route_send(std::move(send), true); }) {}

  void route(ActiveRequest&& request);

 private:
  void park_until_loaded(OnDemandTopics& topics, ActiveRequest&& request);
  void route_loaded(ActiveRequest&& request);
  // With `may_wait`, an unknown broker is looked up once before the request fails.
  void route_send(ActiveRequest&& request, bool may_wait);
  void route_to_broker(ActiveRequest&& request, bool may_wait);
  void wait_for_broker(ActiveRequest&& request, void (Router::*resume)(ActiveRequest&&, bool));

  const RouterContext context_;
  NameService& names_;
  Balancer balancer_;
  GroupRouter groups_;
  TopicRouter topics_;
  FailoverHold failover_hold_;
  net::LogLimit unknown_broker_log_;
};

}  // namespace gantry::proxy

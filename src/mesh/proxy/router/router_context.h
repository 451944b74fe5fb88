// What the parts of the router work with. All of it outlives the requests.
#pragma once

#include <boost/asio/io_context.hpp>

#include "net/scope.h"
#include "proxy/config/config.h"
#include "proxy/discovery/clusters.h"
#include "proxy/router/route_rules.h"
#include "proxy/telemetry/request_recorder.h"
#include "proxy/upstream/dispatcher.h"

namespace gantry::proxy {

struct RouterContext {
  boost::asio::io_context& io;
  net::Scope& scope;
  const Config& config;
  Clusters& clusters;
  const RouteRules& rules;
  BrokerPool& pool;
  HeldMessages& held;
  Dispatcher& dispatcher;
  RequestRecorder& recorder;
};

}  // namespace gantry::proxy

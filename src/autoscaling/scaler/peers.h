// Requests to all replicas of the scaler. KEDA polls one replica, and a Service may lead `gantry explain` or a browser
// to another, so the replica that gets the request queries the others.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "net/endpoint.h"

namespace gantry::scaler {

// GANTRY_SCALER_PEERS: a host name that resolves to every replica, and their dashboard's port. It is no configuration
// key, because a chart may run an older image, which would reject one.
std::optional<net::Endpoint> peers_from_environment();

using PeerResponses = std::vector<Result<boost::json::object>>;

// The response to `GET path` from each address of `peers`, or why there is none. This replica is among them.
boost::asio::awaitable<PeerResponses> query_peers(boost::asio::io_context& io, net::Endpoint peers, std::string path);

}  // namespace gantry::scaler

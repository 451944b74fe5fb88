// The page of scaled objects over HTTP: the assets of web/, its JSON, and a probe.
#pragma once

#include <functional>
#include <memory>

#include "http/server.h"
#include "net/endpoint.h"
#include "scaler/replicas.h"
#include "scaler/scaled_objects.h"

namespace gantry::scaler {

class ReplicaWatch;

// Registers the routes; before the server starts. `replicas` is asked at each request.
void serve_page(boost::asio::io_context& io, http::Server& server, std::shared_ptr<const ScaledObjects> objects,
                std::function<const Replicas&()> replicas, std::optional<net::Endpoint> peers,
                std::shared_ptr<ReplicaWatch> watch = nullptr);  // A user's request wakes it.

}  // namespace gantry::scaler

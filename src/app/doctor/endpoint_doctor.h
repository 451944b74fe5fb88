// `gantry doctor` at an address that refuses the name server's admin requests.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "doctor/findings.h"
#include "rocketmq/cluster.h"

namespace gantry::doctor {

// Returns false, and adds no finding, unless the address serves routes as Apache's proxy and hosted services do.
boost::asio::awaitable<bool> check_client_endpoint(std::shared_ptr<rocketmq::Cluster> cluster, std::string address,
                                                   Findings& findings);

}  // namespace gantry::doctor

// Tells a Kafka gateway from a consumer. A broker sees the gateway's address for every member behind it. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "init/discovery/inventory.h"
#include "init/siblings.h"

namespace gantry::init {

bool is_proxy_image(std::string_view image);

// `name` may also hold the port's appProtocol.
PortUse port_use(std::int64_t number, std::string_view name);

// Whether the name says that the port serves only metrics or health checks: "http-metrics", but not "api-metrics".
bool is_monitoring_port(std::string_view name);

// Why the pod, at whose address the broker sees `members`, may only pass their connections on. Empty: it does not.
std::string why_may_be_gateway(const Inventory& inventory, const RunningPod& pod, const std::string& group,
                               std::span<const Member* const> members);

}  // namespace gantry::init

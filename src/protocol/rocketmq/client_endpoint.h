// Endpoints that serve only the requests of clients: Apache's proxy, and hosted RocketMQ. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace gantry::rocketmq {

// All brokers behind such an endpoint have its address. AdminQueries accepts this form, "ADDRESS/BROKER", for one of
// them, and then names the broker in each request and sends only those that a client would.
std::string behind_endpoint(std::string_view address, std::string_view broker);

struct BrokerBehindEndpoint {
  std::string address, broker;
};
// Empty for an ordinary address.
std::optional<BrokerBehindEndpoint> split_endpoint(std::string_view address);

bool is_client_request(std::int32_t code);
// Whether the error of an admin request suggests such an endpoint.
bool is_refusal(const Error& error);

// The address without the "http://" of a hosted endpoint. The Java client drops it too.
std::string_view without_scheme(std::string_view address);
// The instance in a host name such as MQ_INST_1_a.example.com, which is the namespace of its topics and groups. Empty for
// other addresses.
std::string instance_of(std::string_view address);

}  // namespace gantry::rocketmq

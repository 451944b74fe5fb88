#include "doctor/endpoint_doctor.h"

#include "wire/codes.h"
#include "wire/headers/route.h"
#include "wire/headers/send.h"

namespace gantry::doctor {

// A broker does not know the request. Any other response, even a denial, comes from a server that has routes.
boost::asio::awaitable<bool> check_client_endpoint(std::shared_ptr<rocketmq::Cluster> cluster, std::string address,
                                                   Findings& findings) {
  wire::GetRouteInfoRequestHeader header;
  header.topic = wire::kAutoCreateTopic;
  wire::Command request = wire::make_request(wire::request_code::kGetRouteinfoByTopic, header);
  const auto route = co_await cluster->call(address, std::move(request));
  if (!route || route->code == wire::response_code::kRequestCodeNotSupported) co_return false;
  findings.add(Findings::State::warning, "endpoint " + address,
               "serves clients but refuses admin requests, as Apache's proxy and hosted services do; the brokers are "
               "not checked",
               "the lag can be read here: try gantry lag --topic TOPIC --group GROUP, and gantry init. To check the "
               "brokers, pass the name servers");
  co_return true;
}

}  // namespace gantry::doctor

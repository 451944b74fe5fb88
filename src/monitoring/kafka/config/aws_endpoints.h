// Where AWS's credential services are, and which of their errors are retried, by the rules of AWS's SDKs. Pure.
#pragma once

#include <string>
#include <string_view>

namespace gantry::kafka {

// The name that AWS's SDKs give to sts.amazonaws.com in place of a region.
inline constexpr std::string_view kGlobalStsRegion = "aws-global";

struct StsEndpoint {
  std::string host;
  std::string signing_region;
};

struct EndpointVariant {
  bool fips = false;
  bool dual_stack = false;
};

StsEndpoint sts_endpoint(std::string_view region, EndpointVariant variant);

// The region in the name of an MSK broker, such as "b-1.shop.x1.c2.kafka.eu-west-1.amazonaws.com:9098"; or empty.
std::string region_of_broker(std::string_view address);

// Whether the pod's token may be sent there: to HTTPS, loopback, or the agent of ECS or EKS.
bool is_container_credentials_url(std::string_view url);

// Whether a response with this HTTP status and AWS error code reports throttling or a transient failure.
bool is_transient_aws_error(int status, std::string_view code);

}  // namespace gantry::kafka

#include "kafka/config/aws_endpoints.h"

#include <algorithm>
#include <boost/asio/ip/address.hpp>

#include "http/url.h"
#include "kafka/config/connection_settings.h"

namespace gantry::kafka {
namespace {

struct AwsPartition {
  std::string_view region_prefix;
  std::string_view domain;
  std::string_view dual_stack_domain;
};

constexpr AwsPartition kAwsPartitions[] = {
    {"cn-", "amazonaws.com.cn", "api.amazonwebservices.com.cn"},
    {"eusc-", "amazonaws.eu", "api.amazonwebservices.eu"},
    {"us-iso-", "c2s.ic.gov", "api.aws.ic.gov"},
    {"us-isob-", "sc2s.sgov.gov", "api.aws.scloud"},
    {"us-isof-", "csp.hci.ic.gov", "api.aws.hci.ic.gov"},
    {"eu-isoe-", "cloud.adc-e.uk", "api.cloud-aws.adc-e.uk"},
    {"", "amazonaws.com", "api.aws"},
};

// Throttling and timeouts, and STS's failures to check a web identity token with its issuer.
constexpr std::string_view kTransientAwsCodes[] = {
    "Throttling",     "ThrottlingException",     "RequestLimitExceeded",  "TooManyRequestsException",
    "RequestTimeout", "RequestTimeoutException", "IDPCommunicationError", "InvalidIdentityToken"};

}  // namespace

StsEndpoint sts_endpoint(std::string_view region, EndpointVariant variant) {
  if (region == kGlobalStsRegion) {
    if (!variant.fips && !variant.dual_stack) return {"sts.amazonaws.com", "us-east-1"};
    region = "us-east-1";
  }
  const AwsPartition& partition = *std::ranges::find_if(
      kAwsPartitions, [&](const AwsPartition& one) { return region.starts_with(one.region_prefix); });
  // GovCloud's ordinary endpoints are its FIPS endpoints.
  const bool fips = variant.fips && (variant.dual_stack || !region.starts_with("us-gov-"));
  return {fmt::format("sts{}.{}.{}", fips ? "-fips" : "", region,
                      variant.dual_stack ? partition.dual_stack_domain : partition.domain),
          std::string(region)};
}

std::string region_of_broker(std::string_view address) {
  for (const AwsPartition& partition : kAwsPartitions) {
    const std::size_t domain = address.rfind(fmt::format(".{}", partition.domain));
    if (domain == std::string_view::npos) continue;
    const std::string_view name = address.substr(0, domain);
    const std::string_view label = name.substr(name.rfind('.') + 1);
    if (is_aws_region(label)) return std::string(label);
  }
  return {};
}

bool is_container_credentials_url(std::string_view url) {
  const auto parsed = http::parse_url(url);
  if (!parsed || parsed->secure) return parsed.has_value();
  for (const std::string_view host : {"localhost", "169.254.170.2", "169.254.170.23", "fd00:ec2::23"}) {
    if (parsed->at.host == host) return true;
  }
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(parsed->at.host, error);
  return !error && address.is_loopback();
}

bool is_transient_aws_error(int status, std::string_view code) {
  return status == 429 || status == 500 || (status >= 502 && status <= 504) ||
         std::ranges::find(kTransientAwsCodes, code) != std::end(kTransientAwsCodes);
}

}  // namespace gantry::kafka

#include "rocketmq/client_endpoint.h"

#include <algorithm>
#include <cctype>

#include "wire/codes.h"

namespace gantry::rocketmq {

std::string behind_endpoint(std::string_view address, std::string_view broker) {
  return fmt::format("{}/{}", address, broker);
}

std::optional<BrokerBehindEndpoint> split_endpoint(std::string_view address) {
  const std::size_t slash = address.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  return BrokerBehindEndpoint{std::string(address.substr(0, slash)), std::string(address.substr(slash + 1))};
}

bool is_client_request(std::int32_t code) {
  switch (code) {
    case wire::request_code::kPullMessage:
    case wire::request_code::kQueryConsumerOffset:
    case wire::request_code::kGetMaxOffset:
    case wire::request_code::kGetMinOffset:
    case wire::request_code::kGetConsumerListByGroup:
    case wire::request_code::kGetConsumerConnectionList: return true;
    default: return false;
  }
}

bool is_refusal(const Error& error) {
  return error.code == Errc::unimplemented || error.code == Errc::permission_denied;
}

std::string_view without_scheme(std::string_view address) {
  constexpr std::string_view kScheme = "http://";
  if (address.starts_with(kScheme)) address.remove_prefix(kScheme.size());
  return address;
}

// Rule: NameServerAddressUtils.INST_ENDPOINT_PATTERN.
std::string instance_of(std::string_view address) {
  constexpr std::string_view kPrefix = "MQ_INST_";
  address = without_scheme(address);
  const std::size_t dot = address.find('.');
  if (!address.starts_with(kPrefix) || dot == std::string_view::npos) return {};
  const std::string_view id = address.substr(kPrefix.size(), dot - kPrefix.size());
  const auto is_word = [](unsigned char letter) { return std::isalnum(letter) != 0 || letter == '_'; };
  const bool has_two_parts = id.size() > 2 && id.substr(1, id.size() - 2).contains('_');
  return has_two_parts && std::ranges::all_of(id, is_word) ? std::string(address.substr(0, dot)) : std::string();
}

}  // namespace gantry::rocketmq

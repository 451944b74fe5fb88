// The requests that manage ACL 2.0 users and policies, and what a broker's configuration says about access control.
// Rule: org.apache.rocketmq.remoting.protocol.RequestCode and org.apache.rocketmq.auth.config.AuthConfig.
#pragma once

#include <cstdint>
#include <ranges>
#include <string_view>

namespace gantry::wire {

namespace request_code {
inline constexpr std::int32_t kAuthCreateUser = 3001;  // The first of the ten.
inline constexpr std::int32_t kAuthGetUser = 3004;
inline constexpr std::int32_t kAuthListUser = 3005;
inline constexpr std::int32_t kAuthGetAcl = 3009;
inline constexpr std::int32_t kAuthListAcl = 3010;  // The last.
}  // namespace request_code

struct AclSettings {
  bool stores_users = false, stores_policies = false;
  bool authenticates = false, authorizes = false;
};

// `properties` is the body of the response to GET_BROKER_CONFIG.
inline AclSettings acl_settings_of(std::string_view properties) {
  AclSettings settings;
  for (const auto part : std::views::split(properties, '\n')) {
    const std::string_view line(part.begin(), part.end());
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos) continue;
    const std::string_view key = line.substr(0, equals), value = line.substr(equals + 1);
    const bool is_true = value.starts_with('t') || value.starts_with('T');
    if (key == "authenticationMetadataProvider") settings.stores_users = !value.empty();
    if (key == "authorizationMetadataProvider") settings.stores_policies = !value.empty();
    if (key == "authenticationEnabled") settings.authenticates = is_true;
    if (key == "authorizationEnabled") settings.authorizes = is_true;
  }
  return settings;
}

}  // namespace gantry::wire

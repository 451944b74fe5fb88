// The ID under which a proxy registers a gRPC consumer with the brokers: "CLIENT_ID@gantry-PROXY-NUMBER". Behind a load
// balancer several proxies serve one client, and brokers pass a request on to a consumer only by its ID.
#pragma once

#include <cstddef>
#include <string_view>

namespace gantry::queueing {

inline constexpr std::string_view kMemberMark = "@gantry-";

constexpr bool is_proxy_member(std::string_view member_id) { return member_id.contains(kMemberMark); }

// Any other ID is returned as it is.
constexpr std::string_view client_of_member(std::string_view member_id) {
  return member_id.substr(0, member_id.rfind(kMemberMark));
}

// Empty for any other ID.
constexpr std::string_view proxy_of_member(std::string_view member_id) {
  const std::size_t mark = member_id.rfind(kMemberMark);
  if (mark == std::string_view::npos) return {};
  member_id.remove_prefix(mark + kMemberMark.size());
  return member_id.substr(0, member_id.find('-'));
}

}  // namespace gantry::queueing

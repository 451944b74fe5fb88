// What one proxy tells the others about a consumer that they all serve. It travels through a broker, as properties of
// the response to GET_CONSUMER_RUNNING_INFO, so proxies need no addresses of each other.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "messaging/lease_table.h"

namespace gantry::messaging {

// A field of the request: the `cursor` of the previous report, or 0. Without it, the response has no report.
inline constexpr std::string_view kCursorField = "gantryCursor";

struct ReplicaReport {
  std::int64_t silent_ms = 0;  // Since the consumer's last call at that replica.
  bool has_left = false;       // The consumer has said so.
  bool is_draining = false;
  std::uint64_t cursor = 0;
  std::vector<Settlement> settlements;  // Since the request's cursor.
  std::vector<Handover> leases;         // The reader renews them from now on.

  bool operator==(const ReplicaReport&) const = default;
};

using Properties = std::map<std::string, std::string>;
void encode_report(const ReplicaReport& report, Properties& properties);
std::optional<ReplicaReport> decode_report(const Properties& properties);  // Empty if it is missing or malformed.

}  // namespace gantry::messaging

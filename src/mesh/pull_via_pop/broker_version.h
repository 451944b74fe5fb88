// Which brokers can serve a converted group.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace gantry::pull_via_pop {

// RocketMQ 4 has no POP. RocketMQ 5.0 reports success for a renewal or a release of an orderly POP, but ignores it, and
// every converted group reads its retry topic by orderly POP. `version` is that of a response, where 0 means unknown.
constexpr bool is_broker_too_old(std::int32_t version) {
  constexpr std::int32_t kVersion5_1_0 = 432;  // Its snapshot, which precedes the release.
  return version > 0 && version < kVersion5_1_0;
}

inline std::string old_broker_problem(std::string_view broker) {
  return fmt::format(
      "broker {} is older than RocketMQ 5.1 and cannot renew an orderly POP, so slow retries would repeat and slow "
      "ordered messages would lose their order; upgrade the broker, or leave the group unconverted",
      broker);
}

}  // namespace gantry::pull_via_pop

// The topics that clients keep looking up and that no name server knows. A client without a route sends nothing, so
// these lookups are the only sign of its failure. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "proxy/telemetry/recent_clients.h"

namespace gantry::proxy {

class MissingTopics {
 public:
  struct Topic {
    std::string name;
    std::uint64_t lookups = 0;
    std::int64_t last_lookup_ms = 0;
    RecentClients clients{};
  };
  static constexpr std::size_t kTopicsMax = 200;   // Clients choose the names. The least recent one is dropped.
  static constexpr std::int64_t kKeptMs = 40'000;  // Clients repeat a lookup every 30 s.

  void found(std::string_view topic);
  void not_found(std::string_view topic, std::string_view client_address, std::int64_t now_ms);
  // Leaves out a single lookup, which is usually a person's or a tool's, and topics that a send would create.
  std::vector<Topic> failing(std::int64_t now_ms) const;

 private:
  std::map<std::string, Topic, std::less<>> topics_;
  bool brokers_create_topics_ = false;  // The last lookup of TBW102 has succeeded.
};

}  // namespace gantry::proxy

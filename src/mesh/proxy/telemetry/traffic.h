// Counts what passes: requests by code, topic and cluster, how they ended and how long they took. On the proxy's thread; a request costs
// a look-up by topic and two readings of the clock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "prometheus/histogram.h"
#include "proxy/telemetry/recent_clients.h"
#include "remoting/server.h"

namespace gantry::proxy {

class Traffic final : public remoting::ReplyObserver {
 public:
  using Failures = std::map<std::int32_t, std::uint64_t>;  // By response code.
  struct Series {
    std::int32_t code = 0;       // 0: one that RocketMQ has no name for
    std::string topic, cluster;  // empty: of none, or of none that is known
    std::uint64_t requests = 0, succeeded = 0, failed = 0;
    prometheus::LatencyHistogram<> latency;  // of those that are answered
    std::int64_t created_us = 0;             // tells it from an earlier series in the same place
    std::int64_t last_request_us = 0;
    Failures failures{};
    RecentClients clients{};            // Noted only soon after a failure, so that other requests cost nothing more.
    std::int64_t failing_until_us = 0;  // The end of that time.

    std::uint64_t active() const { return requests - succeeded - failed; }
  };
  // Topics are the clients' to invent: beyond this many series, what is new is counted under one name, which no topic can have.
  static constexpr std::size_t kSeriesMax = 10'000;
  static constexpr std::string_view kOthers = "(others)";
  // Beyond this many series, a new one retires those of topics without a request for kIdleUs. Their counts move to
  // series of the topic kRetired, which only belong in totals. Free places have that topic too.
  static constexpr std::size_t kSeriesKept = 1'000;
  static constexpr std::int64_t kIdleUs = 15 * 60'000'000LL;
  static constexpr std::string_view kRetired = "(retired)";

  // It came when Reply::came_at says, by that clock.
  void begin(remoting::Request& request, std::string_view topic, std::string_view cluster);
  void answered(std::uint32_t series, std::int64_t since_us, std::int32_t code) override;

  const std::vector<Series>& series() const { return series_; }

 private:
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  std::uint32_t place_of(std::int32_t code, std::string_view topic, std::string_view cluster, std::int64_t now_us);
  void retire_idle_topics(std::int64_t now_us);

  std::vector<Series> series_;
  std::vector<std::uint32_t> free_places_;
  std::int64_t next_retirement_us_ = 0;
  std::unordered_map<std::string, std::vector<std::uint32_t>, Hash, std::equal_to<>> by_topic_;
};

}  // namespace gantry::proxy

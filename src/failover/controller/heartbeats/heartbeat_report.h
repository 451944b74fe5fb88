// The messages with which controllers share broker heartbeats (request GANTRY_CONTROLLER_HEARTBEATS), and their
// encoding. A controller reports only what it received from brokers itself, so reports never circulate.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace gantry::controller {

// A broker's latest heartbeat at the reporting controller. Its texts belong to the Liveness that reported it, until that
// changes, or to the bytes that it was decoded from.
struct ReportedHeartbeat {
  std::string_view cluster_name;
  std::string_view broker_name;
  std::int64_t broker_id = 0;
  std::string_view address;
  std::int32_t epoch = -1;
  std::int64_t max_offset = -1;
  std::int64_t timeout_ms = 0;
  std::int32_t priority = 0;
  std::uint32_t age_ms = 0;  // An age instead of a time, because controllers share no clock.
  bool closed = false;       // The broker has closed the connection since.
  std::int64_t confirm_offset = -1;

  bool operator==(const ReportedHeartbeat&) const = default;
};

struct HeartbeatQuery {
  std::uint64_t after_revision = 0;  // Selects brokers that changed after this revision. 0 selects all.
  std::uint32_t offset = 0;          // `next_offset` of the previous page.
  // Selects only new and closed connections, and four heartbeats in each timeout. That is enough for a controller that
  // receives the same heartbeats itself.
  bool sparse = false;
};

struct HeartbeatReport {
  static constexpr std::size_t kPageSize = 50'000;        // Large, because under overload each page takes seconds.
  static constexpr std::size_t kPageNameBytes = 4 << 20;  // Ends a page early, so that it fits into a frame.

  std::uint64_t revision = 0;
  std::uint32_t next_offset = 0;  // 0 on the last page.
  std::vector<ReportedHeartbeat> heartbeats;
};

// The decoders fail with invalid_argument. They ignore trailing bytes, so a later release can append fields.
std::string encode_heartbeat_query(const HeartbeatQuery& query);
Result<HeartbeatQuery> decode_heartbeat_query(std::string_view bytes);
std::string encode_heartbeat_report(const HeartbeatReport& report);
Result<HeartbeatReport> decode_heartbeat_report(std::string_view bytes);

}  // namespace gantry::controller

// What a caller of MemberReports asks for, and what it gets.
#pragma once

#include <chrono>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "wire/bodies/consumer.h"

namespace gantry::rocketmq {

// One broker's response to GET_CONSUMER_CONNECTION_LIST.
struct MemberList {
  std::string broker;
  std::string address;
  std::shared_ptr<const wire::ConsumerConnection> consumers;  // Never null.

  // Null if the broker does not list the member.
  const wire::Connection* find(const std::string& member) const;
};

// Sorted, and each once.
std::vector<std::string> member_ids(const std::vector<MemberList>& lists);

enum class ReportKind {
  status,  // The client's own report.
  held,    // The same, unless a proxy holds the member's messages: it then responds instead.
};

struct ReportQuery {
  std::string group;
  std::vector<MemberList> lists;  // A request goes through the first broker that lists its member.
  std::vector<std::string> members;
  ReportKind kind = ReportKind::status;
  // How long the caller waits for the responses. The safety check before them can add a request timeout.
  std::chrono::milliseconds wait{2'000};
  std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::time_point::max();  // For both.
  bool needs_fresh = false;  // The cache is not used.
  // Whether every queue that the group subscribes to has an offset, if the caller has read them all.
  std::optional<bool> has_all_offsets;
};

struct NoReport {
  enum class Cause {
    switched_off,
    pulls,         // The application pulls, and no proxy responds for it.
    unsafe,        // The client may lack an offset.
    suspended,     // Its process has timed out lately.
    late,          // The request was still queued when the caller stopped waiting.
    unresponsive,  // It was sent, and got no response in time.
    disconnected,
    denied,
    failed,
  };

  Cause cause = Cause::failed;
  std::string message;  // It may be shown.

  // Whether Gantry chose not to ask, which is no failure.
  bool is_withheld() const { return cause == Cause::switched_off || cause == Cause::pulls || cause == Cause::unsafe; }
};

struct ReceivedReport {
  std::shared_ptr<const wire::ConsumerRunningInfo> info;
  std::chrono::steady_clock::time_point requested_at;
};

using MemberReport = std::expected<ReceivedReport, NoReport>;

}  // namespace gantry::rocketmq

// What a caller of MemberReports asks for, and what it gets.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <map>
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
  std::vector<MemberList> lists;  // A request goes through any broker that lists its member.
  std::vector<std::string> members;
  ReportKind kind = ReportKind::status;
  std::chrono::milliseconds wait{2'000};  // For each response, from the moment at which its request is sent.
  bool needs_fresh = false;               // The cache is not used.
  bool needs_all_brokers = false;         // If a report covers only one broker, the others are asked too.
  // Whether every queue that the group subscribes to has an offset, if the caller has read them all.
  std::optional<bool> has_all_offsets;
  // By member: until when its last report is good enough that its request waits for those of members without one.
  std::map<std::string, std::chrono::steady_clock::time_point> can_wait_until{};
};

struct NoReport {
  enum class Cause {
    switched_off,
    pulls,         // The application pulls, and no proxy responds for it.
    unsupported,   // This kind of client has no report.
    unsafe,        // The client may lack an offset.
    suspended,     // Its process has timed out lately.
    late,          // The request was never sent, which says nothing about the consumer.
    unresponsive,  // It was sent, and got no response in time.
    disconnected,
    denied,
    failed,
  };

  Cause cause = Cause::failed;
  std::string message;     // It may be shown.
  std::string resource{};  // With `denied`: what needs the permission Get, if that is not the group.

  // Whether Gantry chose not to ask, which is no failure.
  bool is_withheld() const {
    return cause == Cause::switched_off || cause == Cause::pulls || cause == Cause::unsupported ||
           cause == Cause::unsafe;
  }
};

struct ReceivedReport {
  std::shared_ptr<const wire::ConsumerRunningInfo> info;
  std::chrono::steady_clock::time_point requested_at;
};

using MemberReport = std::expected<ReceivedReport, NoReport>;
using OnReport = std::function<void(const std::string& member, const MemberReport& report)>;

inline std::unexpected<NoReport> no_report(NoReport::Cause cause, std::string message) {
  return std::unexpected(NoReport{cause, std::move(message)});
}

}  // namespace gantry::rocketmq

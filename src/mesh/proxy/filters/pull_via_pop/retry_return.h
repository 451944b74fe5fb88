// Moves the messages of a group's POP retry topics to its ordinary retry topic, once the group pulls again. Brokers keep
// messages there that POP delivered and nobody acknowledged, and only POP reads them.
//
// They stay if the group still uses POP: if it has gRPC members, or if its offset in that topic moves within 10 s.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "net/log_limit.h"
#include "proxy/filters/registry.h"
#include "pull_via_pop/users.h"
#include "wire/bodies/message_queue.h"

namespace gantry::proxy {

class RetryReturn : public std::enable_shared_from_this<RetryReturn> {
 public:
  RetryReturn(const FilterEnvironment& environment, FilterContext context, std::string group)
      : environment_(environment), context_(std::move(context)), group_(std::move(group)) {}

  void on_retry_subscription() { reads_retries_ = true; }
  void on_lock() { locks_queues_ = true; }
  // Returns true once a second for each topic and broker, so that most pulls can skip check().
  bool take_turn(std::string_view topic, std::string_view broker, std::int64_t now_us);
  // Empties the POP retry topics of the pull's topic, unless that was done recently. A message can arrive there
  // until its invisible time has ended, so keep calling it. Only one consumer of the group may do so.
  void check(const ActiveRequest& request, const std::string& broker);

 private:
  struct Source {
    std::string origin;  // The topic that the messages were sent to.
    std::int64_t next_check_ms = 0;
    bool has_messages = false;
    bool is_busy = false;
  };
  using Entry = std::pair<const wire::MessageQueue, Source>;

  using OnOffset = std::move_only_function<void(std::int64_t)>;

  void query_committed(Entry& entry, OnOffset on_offset);
  void check_backlog(Entry& entry, std::int64_t offset);
  void check_unread(Entry& entry, std::int64_t offset);
  void check_members(Entry& entry, std::int64_t offset);
  void pull(Entry& entry, std::int64_t offset);
  void send(Entry& entry, std::deque<wire::Command> messages, std::int64_t next_offset);
  void end(Entry& entry, const wire::Command& response);
  void give_up(Entry& entry, std::string_view reason);
  void call(Entry& entry, wire::Command request, FilterContext::OnResponse on_response);

  const FilterEnvironment environment_;
  const FilterContext context_;
  const std::string group_;
  pull_via_pop::Signer signer_;
  bool reads_retries_ = false, locks_queues_ = false;
  std::map<wire::MessageQueue, Source> sources_;  // By the retry topic's queue. Entries are never removed.
  std::set<std::size_t> turns_;                   // Hashes of the topics and brokers that have had theirs.
  std::int64_t next_turns_us_ = 0;
  net::LogLimit log_limit_{std::chrono::minutes(1)};
};

}  // namespace gantry::proxy

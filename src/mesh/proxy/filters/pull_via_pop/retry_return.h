// Moves the messages of a group's POP retry topics to its ordinary retry topic, once the group pulls again. Brokers keep
// messages there that POP delivered and nobody acknowledged, and only POP reads them.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "net/log_limit.h"
#include "proxy/filters/filter.h"
#include "pull_via_pop/users.h"
#include "wire/bodies/message_queue.h"

namespace gantry::proxy {

class RetryReturn : public std::enable_shared_from_this<RetryReturn> {
 public:
  RetryReturn(FilterContext context, std::string group) : context_(std::move(context)), group_(std::move(group)) {}

  // Empties the POP retry topics of `topic` on the broker, unless that was done recently. A message can arrive there
  // until its invisible time has ended, so keep calling it. Only one consumer of the group may do so.
  void check(const std::string& topic, const std::string& broker, const pull_via_pop::Signer& signer);

 private:
  struct Source {
    std::string origin;  // The topic that the messages were sent to.
    std::int64_t next_check_ms = 0, interval_ms = 0;
    bool is_busy = false;
  };
  using Entry = std::pair<const wire::MessageQueue, Source>;

  void pull(Entry& entry, std::int64_t offset);
  void send(Entry& entry, std::deque<wire::Command> messages, std::int64_t next_offset);
  void end(Entry& entry, const wire::Command& response);
  void call(Entry& entry, wire::Command request, FilterContext::OnResponse on_response);

  const FilterContext context_;
  const std::string group_;
  pull_via_pop::Signer signer_;
  std::map<wire::MessageQueue, Source> sources_;  // By the retry topic's queue. Entries are never removed.
  net::LogLimit log_limit_{std::chrono::minutes(1)};
};

}  // namespace gantry::proxy

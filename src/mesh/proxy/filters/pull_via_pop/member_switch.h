// Takes one consumer through a switch between pull and POP (queueing/mode_record.h). It sees the group's requests before
// the conversion does. Each connection has its own, which reads the record by itself. With a port per broker, a consumer
// therefore has several, and each broker's status request reaches the one for its port.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/alarm.h"
#include "net/log_limit.h"
#include "proxy/filters/registry.h"
#include "pull_via_pop/mode_follower.h"
#include "wire/bodies/message_queue.h"

namespace gantry::proxy {

class MemberSwitch : public std::enable_shared_from_this<MemberSwitch> {
 public:
  // The hooks of a switchable group. They are not called after close().
  struct Conversion {
    bool is_default = false;                     // The group is converted until its first switch.
    std::function<void()> on_change;             // Of is_pop() or phase().
    std::function<bool()> holds_messages;        // Of POP.
    std::function<void(ActiveRequest&)> replay;  // A request that has waited for a reading.
  };

  // Without `conversion`, the consumer pulls, and no record is read.
  MemberSwitch(const FilterEnvironment& environment, FilterContext context, std::string group,
               std::optional<Conversion> conversion);

  bool is_pop() const { return follower_.is_pop(); }
  queueing::SwitchPhase phase() const { return follower_.phase(); }

  // The group of a request for the member list, queue locks, messages or offsets. Empty for other requests.
  static std::string group_of(const wire::Command& request);
  // For the requests that have this group.
  FilterStatus on_request(ActiveRequest& request);
  // The consumer is not converted, so it must drop its queues and query their offsets again.
  void on_virtual_pull(const ActiveRequest& request);
  // The value of queueing::kSwitchField. It also starts a reading.
  std::string status();
  void set_hold(bool is_held);  // See pull_via_pop::kSwitchHoldField.
  bool locks_queues() const { return !lock_owner_.empty(); }
  std::int64_t uncommitted() const;  // Of the messages that the consumer has pulled without conversion.
  void close();

 private:
  struct OpenPull {
    remoting::Reply reply;
    std::int64_t offset = 0;
  };

  bool needs_reading(const ActiveRequest& request) const;
  FilterStatus on_pull(ActiveRequest& request);
  bool has_kept_real_offset(const ActiveRequest& pull, std::int64_t offset);
  void evict();
  void notify_client();
  void on_offset_query(const ActiveRequest& request);
  FilterStatus on_commit(ActiveRequest& request);
  void note_broker(const ActiveRequest& pull);
  void note_locks(const wire::Command& request);
  void watch_response(ActiveRequest& request, std::string queue, std::int64_t offset);
  void hold(ActiveRequest& request, std::int64_t offset);
  void commit(const ActiveRequest& pull, std::string queue, std::int64_t offset);
  void unlock();

  void read();
  static boost::asio::awaitable<void> query_brokers(std::shared_ptr<MemberSwitch> self);
  void end_reading();
  void spread_record();
  void update();
  void call(wire::Command request, std::optional<std::string> broker, FilterContext::OnResponse on_response,
            FilterContext::Via via = FilterContext::Via::client);

  const FilterEnvironment environment_;
  const FilterContext context_;
  const std::string group_;
  std::optional<Conversion> conversion_;
  pull_via_pop::Signer signer_;
  pull_via_pop::ModeFollower follower_;
  pull_via_pop::Deliveries deliveries_;
  pull_via_pop::KeptQueues kept_;
  std::set<std::string> pulled_brokers_;
  std::map<std::string, std::int64_t> stored_records_;  // By broker, from the reading in flight.

  bool shown_pop_;  // What the client and the conversion were last told.
  queueing::SwitchPhase shown_phase_ = queueing::SwitchPhase::serving;
  std::vector<ActiveRequest> waiting_;  // For the reading in flight.
  std::vector<ActiveRequest> waiting_for_next_;
  std::map<std::uint64_t, OpenPull> open_pulls_;  // At the brokers.
  std::uint64_t pulls_ = 0;
  std::string lock_owner_;
  std::set<wire::MessageQueue> locks_;
  std::size_t writes_ = 0;   // Commits and unlocks in flight.
  std::size_t queries_ = 0;  // Of the reading in flight.
  std::int64_t next_reading_ms_ = 0;
  std::int64_t notified_ms_ = 0;
  bool has_reading_ = false;
  bool is_replaying_ = false;
  bool is_closed_ = false;
  net::LogLimit log_limit_{std::chrono::seconds(30)};
  net::Alarm alarm_;
};

}  // namespace gantry::proxy

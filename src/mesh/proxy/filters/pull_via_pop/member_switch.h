// Follows the record of one consumer's group, and takes the consumer through a switch between pull and POP
// (queueing/mode_record.h). It sees the group's requests before the conversion does. Each connection has its own, which
// reads the record by itself. With a port per broker, a consumer therefore has several, and each broker's status request
// reaches the one for its port.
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
#include "proxy/filters/pull_via_pop/record_reader.h"
#include "proxy/filters/registry.h"
#include "pull_via_pop/mode_follower.h"
#include "wire/bodies/heartbeat.h"
#include "wire/bodies/message_queue.h"

namespace gantry::proxy {

class MemberSwitch : public std::enable_shared_from_this<MemberSwitch> {
 public:
  // The hooks of the conversion. They are not called after close().
  struct Conversion {
    bool is_listed = false;                      // Without a record, it counts as converted until keep_pulling().
    std::function<void()> on_change;             // Of is_pop(), phase() or terms(), and after the first reading.
    std::function<bool()> holds_messages;        // Of POP.
    std::function<void(ActiveRequest&)> replay;  // A request that has waited for a reading.
  };

  MemberSwitch(const FilterEnvironment& environment, FilterContext context, std::string group, Conversion conversion);

  bool is_pop() const { return follower_.is_pop(); }
  queueing::SwitchPhase phase() const { return follower_.phase(); }
  bool is_read() const { return reader_.is_read(); }  // A broker has said whether it has a record.
  bool has_record() const { return follower_.has_record(); }
  // Where the stored terms state no order, that of this proxy's flags applies.
  queueing::GroupTerms terms() const;
  const std::set<std::string>& topics() const { return reader_.topics(); }  // Without retry topics.
  const pull_via_pop::Signer& signer() const { return reader_.signer(); }
  // Why the proxy cannot sign for this consumer. It then reads no record.
  const std::optional<std::string>& key_problem() const { return reader_.key_problem(); }

  void on_heartbeat(const wire::Command& request, const wire::ConsumerData& data);
  void keep_pulling();
  // Calls `done` after a reading that starts now or later, unless the connection closes first.
  void read_and_then(std::function<void()> done);
  void notify_client();  // Makes it rebalance.
  bool has_released() const;

  // The group of a request for the member list, queue locks, messages or offsets. Empty for other requests.
  static std::string group_of(const wire::Command& request);
  // For the requests that have this group.
  FilterStatus on_request(ActiveRequest& request);
  const queueing::ModeRecord& record() const { return follower_.record(); }
  // Whether the consumer has done what the record's phase asks for. It also starts a reading.
  bool check_settled();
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
  void on_offset_query(const ActiveRequest& request);
  FilterStatus on_commit(ActiveRequest& request);
  void note_locks(const wire::Command& request);
  void watch_response(ActiveRequest& request, std::string queue, std::int64_t offset);
  void hold(ActiveRequest& request, std::int64_t offset);
  void commit(const ActiveRequest& pull, std::string queue, std::int64_t offset);
  void unlock();

  void read();
  void on_reading_ended();
  void release_waiting();
  void update();
  void show_changes();
  void set_alarm();
  void call(wire::Command request, std::optional<std::string> broker, FilterContext::OnResponse on_response);

  const FilterEnvironment environment_;
  const FilterContext context_;
  const std::string group_;
  std::optional<Conversion> conversion_;
  pull_via_pop::ModeFollower follower_;
  RecordReader reader_;
  pull_via_pop::Deliveries deliveries_;
  pull_via_pop::KeptQueues kept_;

  bool shown_pop_;  // What the client and the conversion were last told.
  queueing::SwitchPhase shown_phase_ = queueing::SwitchPhase::serving;
  queueing::GroupTerms shown_terms_;
  std::vector<ActiveRequest> waiting_;  // For the reading in flight.
  std::vector<ActiveRequest> waiting_for_next_;
  std::vector<std::function<void()>> after_reading_, after_next_reading_;
  std::shared_ptr<void> busy_;                    // While requests wait.
  std::map<std::uint64_t, OpenPull> open_pulls_;  // At the brokers.
  std::uint64_t pulls_ = 0;
  std::string lock_owner_;
  std::set<wire::MessageQueue> locks_;
  std::size_t writes_ = 0;  // Commits and unlocks in flight.
  std::int64_t notified_ms_ = 0;
  bool was_shown_ = false, was_served_ = false;
  bool is_replaying_ = false;
  bool is_closed_ = false;
  net::LogLimit log_limit_{std::chrono::seconds(30)};
  net::Alarm alarm_;
};

}  // namespace gantry::proxy

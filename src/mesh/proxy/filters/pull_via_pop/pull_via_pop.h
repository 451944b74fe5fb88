// Applies --pull-via-pop. Each consumer of a listed group sees itself as the only member, so it pulls every queue.
// Its pulls and commits go to a ConsumerDriver. Heartbeats and send-backs pass this filter unchanged, and so do the
// requests of broadcasting consumers and of tools that are not members. In a switchable group, a MemberSwitch decides
// whether the consumer is converted at present.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proxy/filters/pull_via_pop/consumer_driver.h"
#include "proxy/filters/pull_via_pop/member_switch.h"
#include "proxy/filters/registry.h"

namespace gantry::proxy {

class PullViaPopFilter final : public Filter, public std::enable_shared_from_this<PullViaPopFilter> {
 public:
  PullViaPopFilter(FilterContext context, const FilterEnvironment& environment)
      : context_(std::move(context)), environment_(environment), config_(environment.config.pull_via_pop) {}

  FilterStatus on_request(ActiveRequest& request) override;
  HandOver hand_over() override;
  void on_close() override;
  FilterStatus on_broker_request(remoting::Request& request, std::string_view broker) override;

 private:
  struct Member {
    std::string group;
    std::optional<wire::ConsumerData> heartbeat;
    std::shared_ptr<ConsumerDriver> driver;
    std::shared_ptr<MemberSwitch> mode;  // Only in a switchable group.
    std::shared_ptr<pull_via_pop::QueueStarts> starts = std::make_shared<pull_via_pop::QueueStarts>();
    std::vector<ActiveRequest> unidentified;  // They wait for identify_client().
    bool was_identified = false;
    bool has_reconnected = false;  // It was converted on an earlier connection.
    bool can_adopt = false;        // As its report says, before a heartbeat does.
    bool locks_queues = false;
    bool may_be_orderly = true;  // Until its offsets show otherwise.
    bool has_left = false;       // If it still has a driver, that only takes commits.
    bool was_refused = false;    // Before it had a driver.

    bool is_converted() const { return heartbeat || driver || has_reconnected; }
    void close_driver() {
      if (const auto closing = std::exchange(driver, nullptr)) closing->close();
    }
  };

  // pull_via_pop.cc
  Member* find_listed(std::string_view group);
  Member* find_member(std::string_view group);
  std::shared_ptr<MemberSwitch> new_switch(Member& member);
  void replay(ActiveRequest& request);
  bool is_taken_by_switch(ActiveRequest& request);
  void follow_switch(Member& member) const;
  std::string client_group_of(const Member& member) const;
  const std::shared_ptr<pull_via_pop::Group>& shared(const Member& member) const;

  // membership.cc
  Member* member_to_identify(const wire::Command& request);
  bool waits_for_identity(ActiveRequest& request);
  void on_identified(Member& member, ReconnectedClient client);
  void on_heartbeat(const ActiveRequest& request);
  void on_unregister(const wire::Command& request);
  static void leave(Member& member);
  FilterStatus on_member_list(ActiveRequest& request);
  void on_lock(ActiveRequest& request);
  void on_unlock(const wire::Command& request);

  // queue_requests.cc
  static bool is_java_lite_pull(const wire::Command& request);
  FilterStatus on_max_offset(ActiveRequest& request);
  static std::int64_t offset_of(const wire::Command& request);
  static std::string queue_key(const ActiveRequest& request);
  static void watch_offset_query(const Member& member, ActiveRequest& request);
  FilterStatus on_queue_request(ActiveRequest& request);
  FilterStatus on_plain_request(Member& member, ActiveRequest& request);
  static boost::asio::awaitable<void> look_up_and_serve(std::shared_ptr<PullViaPopFilter> self, Member* member,
                                                        ActiveRequest request);
  void serve(Member& member, ActiveRequest& request);
  void serve_real_offset(Member& member, const wire::MessageQueue& queue, ActiveRequest& request);
  ConsumerDriver& driver_of(Member& member, pull_via_pop::Signer signer);
  void refuse(Member& member, ActiveRequest& request, std::int32_t response_code, const std::string& reason);
  void reject(ActiveRequest& request, std::int32_t response_code, const std::string& reason);

  // broker_requests.cc
  FilterStatus on_running_info(remoting::Request& request, std::string_view broker);

  static constexpr std::size_t kNameBytesMax = 512;

  const FilterContext context_;
  const FilterEnvironment environment_;
  const pull_via_pop::Config& config_;
  std::string client_id_;
  std::string port_broker_;  // Empty unless the connection is on a port of one broker.
  bool has_heartbeat_ = false;
  bool is_stopping_ = false;
  std::string min_offset_query_;                        // The queue of the last GET_MIN_OFFSET.
  std::map<std::string, Member, std::less<>> members_;  // By group. Entries are never removed.
  net::LogLimit log_limit_{std::chrono::seconds(10)};
};

}  // namespace gantry::proxy

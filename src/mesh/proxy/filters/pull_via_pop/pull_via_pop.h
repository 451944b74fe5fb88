// Serves the groups whose record says POP. Each of their consumers sees itself as the only member, so it pulls every queue.
// Its pulls and commits go to a ConsumerDriver. Heartbeats and send-backs pass this filter unchanged, and so do the
// requests of broadcasting consumers and of tools that are not members. For every group, a MemberSwitch knows whether it
// is converted at present.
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
    std::shared_ptr<MemberSwitch> mode;
    std::shared_ptr<pull_via_pop::Group> shared;  // See shared().
    std::shared_ptr<pull_via_pop::QueueStarts> starts = std::make_shared<pull_via_pop::QueueStarts>();
    std::vector<ActiveRequest> unidentified;  // They wait for identify_client().
    bool was_identified = false;
    bool has_reconnected = false;  // It was converted on an earlier connection.
    bool can_adopt = false;        // As its report says, before a heartbeat does.
    bool locks_queues = false;
    bool may_be_orderly = true;  // Until its offsets show otherwise.
    bool has_left = false;       // If it still has a driver, that only takes commits.
    bool was_refused = false;    // Before it had a driver.

    // See admission.cc.
    std::vector<ActiveRequest> unadmitted;
    pull_via_pop::ConsumerFacts facts;
    std::shared_ptr<const pull_via_pop::ConsumerFacts> shared_facts;  // With its other connections.
    std::shared_ptr<const pull_via_pop::Objection> objection;         // Why it is not converted.
    bool has_no_subscription = false;                 // As with assign(), or an application's own pull().
    bool was_converted = false, was_pulling = false;  // Before this connection.
    bool can_report = false, is_examined = false, is_being_admitted = false, is_admitted = false;
    bool was_turned_away = false;
    bool is_being_checked = false;  // For a switch.

    bool has_joined() const { return heartbeat || driver || has_reconnected; }
    bool is_converted() const { return is_admitted && has_joined(); }
    void close_driver() {
      if (const auto closing = std::exchange(driver, nullptr)) closing->close();
    }
  };

  // pull_via_pop.cc
  Member* find_or_add(std::string_view group);
  Member* find_any(std::string_view group);
  Member* find_member(std::string_view group);
  std::shared_ptr<MemberSwitch> new_switch(Member& member);
  void replay(ActiveRequest& request);
  FilterStatus on_group_request(ActiveRequest& request);
  void follow_switch(Member& member) const;
  std::string client_group_of(const Member& member) const;
  const std::shared_ptr<pull_via_pop::Group>& shared(Member& member) const;

  // admission.cc
  bool waits_for_admission(Member& member, ActiveRequest& request);
  bool is_refused(Member& member, ActiveRequest& request);
  void admit(Member& member);
  void start_admission(Member& member);
  void examine(Member& member, std::function<void()> done);
  void request_facts(Member& member, std::function<void()> done);
  static boost::asio::awaitable<void> convert_group(std::shared_ptr<PullViaPopFilter> self, Member* member,
                                                    std::shared_ptr<void> busy);
  void end_admission(Member& member);
  void turn_away(Member& member, const std::string& reason, bool has_failed);
  bool show_objection(Member& member, const pull_via_pop::Objection& objection);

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
  static bool is_pull(const wire::Command& request);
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
  void describe_for_switch(Member& member, const wire::Fields& fields, wire::ConsumerRunningInfo& info);

  static constexpr std::size_t kNameBytesMax = 512;
  static constexpr std::size_t kGroupsMax = 1'024;  // Further ones of a connection pull, unless they are listed.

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

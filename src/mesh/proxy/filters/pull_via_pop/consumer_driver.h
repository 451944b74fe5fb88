// Connects a pull_via_pop::Consumer to the clock, the client and the brokers. After close(), its requests in flight
// keep it alive. If the last of them fails, the message is redelivered after its invisible time.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <unordered_map>

#include "net/alarm.h"
#include "net/clock.h"
#include "net/log_limit.h"
#include "proxy/discovery/clusters.h"
#include "proxy/filters/filter.h"
#include "proxy/filters/pull_via_pop/status_report.h"
#include "pull_via_pop/consumer.h"
#include "pull_via_pop/queue_starts.h"
#include "queueing/broker_clocks.h"

namespace gantry::proxy {

class ConsumerDriver : public std::enable_shared_from_this<ConsumerDriver> {
 public:
  struct Identity {
    std::shared_ptr<pull_via_pop::Group> group;
    std::string client_group;  // Differs if --consumer-group renames it.
    pull_via_pop::Signer signer;
  };
  ConsumerDriver(boost::asio::io_context& io, const Clusters& clusters, FilterContext context, Identity identity,
                 pull_via_pop::Settings settings, std::shared_ptr<const pull_via_pop::QueueStarts> starts);

  const pull_via_pop::Signer& signer() const { return identity_.signer; }
  void rotate_key(pull_via_pop::Signer same_user) { identity_.signer = std::move(same_user); }
  pull_via_pop::ClientProfile& profile() { return consumer_.profile(); }
  std::optional<std::int64_t> seek_limit(const wire::MessageQueue& queue) const { return consumer_.seek_limit(queue); }
  queueing::HeldMessages held() const { return consumer_.held(net::steady_now_ms()); }

  // Heartbeats misstate where a new group starts, so the client decides, as it does without the proxy. It gets the
  // broker's QUERY_NOT_FOUND, and its first pull then has the real offset of its choice. Otherwise the response is a
  // virtual offset.
  void on_offset_query(const wire::MessageQueue& queue, remoting::Reply reply);
  // Responds to a pull at a real offset with a virtual one. If the broker has no start for the queue, it commits `start`
  // first.
  void adopt(const wire::MessageQueue& queue, std::int64_t start, remoting::Reply reply);
  void use_client_id(const std::string& client_id);
  void on_heartbeat(const std::string& client_id, const wire::ConsumerData& data);
  void on_pull(const wire::MessageQueue& queue, wire::PullMessageRequestHeader header, remoting::Reply reply);
  // Counts this consumer as refused, once.
  void on_refusal(const std::string& reason);
  void on_commit(const wire::MessageQueue& queue, std::int64_t offset);
  void on_reset(const wire::MessageQueue& queue, std::int64_t offset);
  void stop_delivering();
  void resume_delivering();
  bool holds_messages() const { return consumer_.holds_messages(); }
  // Whether the client has finished its messages, and has the virtual offsets by which the next proxy recognises it.
  bool can_move() { return !holds_messages() && net::steady_now_ms() >= offsets_settled_at_ms(); }
  void on_lock(const wire::MessageQueue& queue, bool is_locked) { consumer_.on_lock(queue, is_locked); }
  void close();
  void on_disconnect();

 private:
  struct StartCommit {
    wire::MessageQueue queue;
    std::int64_t offset = 0;
    FilterContext::OnResponse done;
  };

  void commit_next_start();
  std::int64_t committed_offset(const wire::MessageQueue& queue);
  void query_broker_offset(const wire::MessageQueue& queue, FilterContext::OnResponse on_response);
  void reclaim(const wire::MessageQueue& queue, pull_via_pop::Position position, FilterContext::OnResponse done);
  void serve_pull(const wire::MessageQueue& queue, wire::PullMessageRequestHeader header, remoting::Reply reply);
  void count_queues(const std::shared_ptr<pull_via_pop::PopGate>& gate);
  void schedule();
  void advance();
  void send_pop(const wire::MessageQueue& queue, queueing::TimedPop pop);
  std::int64_t send_responses();
  void respond(pull_via_pop::PullResponse&& response);
  void call(wire::Command request, const std::string& broker, FilterContext::OnResponse on_response);
  std::int64_t offsets_settled_at_ms();
  std::int64_t advance_report();
  void request_report();
  void warn(std::string_view problem);

  boost::asio::io_context& io_;
  const Clusters& clusters_;
  const FilterContext context_;
  Identity identity_;
  std::string client_id_ = kAnyClientId;
  pull_via_pop::Consumer consumer_;
  const std::shared_ptr<const pull_via_pop::QueueStarts> starts_;
  std::optional<std::int64_t> report_deadline_ms_;  // Of a status request that has not been sent yet.
  std::unordered_map<pull_via_pop::PullId, remoting::Reply> pulls_;
  std::list<pull_via_pop::PullResponse> unsent_;  // To some of these pulls.
  queueing::BrokerClocks clocks_;
  std::list<StartCommit> start_commits_;  // One for each pull that waits. The first is in flight.
  pull_via_pop::PullId last_pull_ = 0;
  net::Alarm alarm_;
  net::LogLimit log_limit_{std::chrono::seconds(10)};
  bool is_scheduled_ = false;
  bool was_refused_ = false;
};

}  // namespace gantry::proxy

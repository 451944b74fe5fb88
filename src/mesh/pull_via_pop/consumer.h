// The state machine that serves one pull consumer from POP. Feed it events, then call advance() and carry out the
// actions. Times are milliseconds on a monotonic clock.
//
// A queue's pull and its POP are independent. Push consumers report progress only in their next pull, so pulls return
// early and empty while a NOTIFICATION or a POP keeps waiting on the broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pull_via_pop/arrival_watch.h"
#include "pull_via_pop/client_profile.h"
#include "pull_via_pop/commit_forecast.h"
#include "pull_via_pop/config.h"
#include "pull_via_pop/group.h"
#include "pull_via_pop/leases.h"
#include "pull_via_pop/prefetch_window.h"
#include "pull_via_pop/read_ahead.h"
#include "pull_via_pop/virtual_queue.h"
#include "pull_via_pop/window_probe.h"

namespace gantry::pull_via_pop {

using PullId = std::uint64_t;

struct PullResponse {
  PullId id = 0;
  std::int32_t code = 0;
  std::int64_t next_offset = 0;
  std::string records{};
  std::string error{};      // Empty for SUCCESS and PULL_NOT_FOUND.
  bool is_refusal = false;  // The error is about the consumer's behaviour, so retrying does not help.
};

struct PopRequest {
  wire::MessageQueue queue;
  wire::Command command;
};

struct GateRequest {
  std::shared_ptr<PopGate> gate;
  wire::Command command;
};

struct Actions {
  std::vector<PullResponse> responses;
  std::vector<PopRequest> pops;                          // Each needs one call of on_pop_response().
  std::vector<PopRequest> notifications;                 // Each needs one call of on_notification_response().
  std::vector<LeaseRequest> lease_requests;              // Each needs one call of on_lease_response().
  std::vector<GateRequest> gate_requests;                // Each needs one call of on_gate_response().
  std::vector<std::shared_ptr<PopGate>> count_requests;  // See PopGate::take_count_request().
  std::vector<std::string> warnings;                     // For the log. Each comes once per group.
  bool request_report = false;                           // Needs one call of on_report().
  std::int64_t wake_at_ms = kNever;                      // When to call advance() if nothing else happens.
};

// What a pull or a commit states about a queue, in virtual offsets.
struct Position {
  std::int64_t next = 0, committed = 0;

  bool is_finished() const { return committed >= next; }
};

class Consumer {
 public:
  static constexpr std::size_t kQueuesMax = 4'096;  // Pulls of further queues fail.
  // From here on, the queues that hold more than an equal share pause. At twice as many, all do.
  static constexpr std::int64_t kLeasesMax = 100'000;
  static constexpr std::int64_t kStoppingPullMs = 100;

  // `unique_id` must differ between all consumers of the group, across proxies.
  Consumer(std::shared_ptr<Group> group, std::string unique_id, Settings settings);
  ~Consumer() { group_->detach(leases_); }
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  ClientProfile& profile() { return profile_; }
  // Whether the client has recently pulled the queue at a virtual offset.
  bool reads(const wire::MessageQueue& name) const;
  // Whether the queue has a virtual offset already, so that a query need not go to the broker.
  bool has_offset(const wire::MessageQueue& name) const { return reads(name) || starts_.contains(name); }
  // The response to an offset query. The client may commit it, so it never covers an unfinished message. Until the
  // queue's first pull, every call returns the same offset: a client keeps the highest one as its commit.
  std::int64_t committed_offset(const wire::MessageQueue& name, std::int64_t unix_ms);
  // The offset after the last delivered message, if this is a lite pull consumer that reads the queue.
  std::optional<std::int64_t> seek_limit(const wire::MessageQueue& name) const;

  // Whether the client may have an orderly message from an earlier connection. If so, query the group's offset on the
  // broker, and call reclaim() before on_pull(). That renews the message, or acknowledges it if it is finished.
  bool can_reclaim(const wire::MessageQueue& name, Position position, std::int64_t unix_ms) const;
  void reclaim(const wire::MessageQueue& name, Position position, std::int64_t broker_offset, std::int64_t now_ms);
  // A client unlocks its queues when it shuts down. The Go client gives no other notice.
  void on_lock(const wire::MessageQueue& name, bool is_locked);

  // The pull's offset must be virtual. Every pull gets exactly one response.
  void on_pull(PullId id, const wire::MessageQueue& name, wire::PullMessageRequestHeader header, std::int64_t now_ms);
  void on_commit(const wire::MessageQueue& name, std::int64_t offset, std::int64_t now_ms);
  void on_pop_response(const wire::MessageQueue& name, const wire::Command& response, std::int64_t now_ms);
  void on_notification_response(const wire::MessageQueue& name, const wire::Command& response, std::int64_t now_ms);
  void on_lease_response(LeaseId id, const wire::Command& response, std::int64_t now_ms) {
    leases_.on_response(id, response, now_ms);
  }
  void on_gate_response(PopGate& gate, const wire::Command& response, std::int64_t now_ms);
  // The broker asks its clients to move the queue to a real offset. Returns false if this consumer does not read it.
  bool on_reset(const wire::MessageQueue& name, std::int64_t offset, std::int64_t now_ms);
  // Any error except a timeout means that the client cannot report its status.
  void on_report(const Result<wire::ConsumerRunningInfo>& report, std::int64_t now_ms);
  // The client has a new ID, under which it may report its status although it did not before.
  void on_client_id();
  // Starts no further POP, so that the client can finish its messages and then move to another proxy. Pulls return
  // within kStoppingPullMs from now on.
  void stop_delivering(std::int64_t now_ms);
  void resume_delivering() { is_stopping_ = false; }
  // Whether closing now could make a message repeat or wait.
  bool holds_messages() const;
  // Releases all messages. No pull may follow.
  void close();
  // Like close(), but the client may still be running, so its ordered queues stay locked for a while.
  void on_disconnect();
  bool is_closed() const { return is_closed_; }

  Actions advance(std::int64_t now_ms);
  queueing::HeldMessages held(std::int64_t now_ms) const { return leases_.held(now_ms); }
  // Whether it is closed and has nothing left to send or to wait for.
  bool is_done() const { return is_closed_ && queues_.empty() && leases_.size() == 0; }

 private:
  // Apache's broker does not wake a waiting POP for a redelivery, so this also bounds a redelivery's delay.
  static constexpr std::int64_t kPollMs = 5'000;
  // A POP without long polling that takes longer no longer keeps other brokers waiting.
  static constexpr std::int64_t kHungPopMs = 1'000;
  // Bounds the share of its time that a handler waits for a slow commit.
  static constexpr std::int64_t kCommitChecksPerJob = 16;

  // What the queues of one topic share, on all brokers.
  struct Topic {
    struct Counts {
      std::int64_t in_window() const { return unfinished - overtaken; }

      std::int64_t queues = 0, unfinished = 0, overtaken = 0, backlog = 0;  // Sums over the queues.
      std::int64_t reserved = 0;                                            // By the POPs in flight.
    };

    Counts counts;
    PrefetchWindow speed;
    CommitForecast commits;
    WindowProbe probe;
    std::optional<std::int64_t> held_before_probe;  // Until a report shows what has finished first.
    bool needs_report = false;
  };
  struct Queue {
    Queue(Topic& its_topic, Leases& leases, std::int64_t offset)
        : topic(its_topic), messages(leases, offset), probe_from(offset) {}
    ArrivalWatch& watch_of(bool all_queues) { return all_queues ? *topic_watch : watch; }
    bool has_request() const { return popping > 0 || waits_for_all_queues || watch.is_waiting(); }
    bool reads_ahead() const { return read_ahead && read_ahead->is_active(); }
    void release_after(std::int64_t delay_ms) { messages.release_all(is_unlocked ? 0 : delay_ms); }

    Topic& topic;
    VirtualQueue messages;
    std::unique_ptr<ReadAhead> read_ahead;  // Of the last POP, if this is a retry queue.
    wire::PullMessageRequestHeader last_pull;
    std::optional<PullId> waiting_pull;
    std::int64_t respond_by_ms = 0;
    std::int64_t busy_respond_by_ms = 0;  // Applies instead once no handler is free.
    std::int64_t active_ms = 0;           // The last commit or pull response.
    std::int64_t progress_ms = 0;         // Since when the oldest uncommitted message has been the oldest.
    std::int64_t offered_ms = 0;          // Since when the buffered messages have been waiting for a pull.
    std::int64_t responded_ms = 0;
    std::int64_t received_before_report = 0;
    std::optional<std::int64_t> paused_ms;  // Since when it holds too many messages to get more.

    std::int64_t
        probe_from;  // The messages from this offset on were delivered after the topic's last probe had started.
    // So many unfinished messages below that offset were overtaken by a probe, and do not count against the window.
    std::int64_t overtaken = 0, overtaken_below = 0;

    // The first message that a lite pull consumer has received but not handed to the application. 0 without one.
    std::int64_t unpolled_offset = 0;
    std::int64_t unpolled_since_ms = 0;
    bool is_stalled = false;  // That message has been released.

    bool is_unlocked = false;
    bool yields_to_holder = false;  // Since an outage of the broker.
    std::int64_t yields_until_ms = 0;
    std::int64_t relock_at_ms = kNever;

    std::shared_ptr<PopGate> gate;
    ArrivalWatch watch;
    // Shared by the topic's queues on this broker. Any of them sends the requests for all, one at a time.
    std::shared_ptr<ArrivalWatch> topic_watch;
    bool waits_for_all_queues = false;

    std::int64_t popping = 0;            // How many messages the POP in flight asks for. 0 without one.
    std::int64_t reserved_until_ms = 0;  // Until then, they count against the prefetch window.
    std::uint64_t pop_number = 0;        // Of the last POP. Queues take turns by it.
    std::uint64_t attempt = 0;           // Repeated after a lost response, so that the broker returns the same message.
    bool pops_all_queues = false;        // The POP in flight is for the whole topic on this broker.
    std::int64_t backlog = 0;            // What the last POP has left on the broker.
    bool pop_failed = false;
    bool is_recovering = false;
  };
  using Queues = std::map<wire::MessageQueue, Queue>;
  enum class Reports { pending, unknown, supported, unsupported };
  struct TopicReaders {
    std::size_t pulling = 0;   // How many of the topic's queues the client is pulling.
    bool is_complete = false;  // These are all that the broker has.
    bool is_popping = false;   // A POP for all of them is in flight.
  };
  using Readers = std::map<const PopGate*, TopicReaders>;  // Of unordered topics.

  // consumer.cc
  Queue& add_queue(const wire::MessageQueue& name, std::int64_t offset);
  void commit(Queue& queue, std::int64_t offset, std::int64_t now_ms);
  void respond(Queue& queue, std::int64_t now_ms);
  void fail_pull(Queue& queue, std::int32_t code, const std::string& error, std::int64_t now_ms);
  std::int64_t hold_time_ms(const Queue& queue, std::int64_t now_ms) const;
  std::int64_t relaxed_hold_time_ms(const wire::MessageQueue& name, const Queue& queue, std::int64_t now_ms) const;
  bool expire_if_idle(Queues::value_type& entry, std::int64_t now_ms);
  void release_if_not_pulled(Queue& queue, std::int64_t now_ms);
  bool pulls_on_demand() const;
  void warn(const std::string& text);
  void wake_at(std::int64_t time_ms);
  static bool is_long_poll(const wire::PullMessageRequestHeader& pull);

  // consumer_window.cc
  std::int64_t concurrency() const;
  bool assumes_concurrency() const;
  bool has_window_per_topic() const;
  const PrefetchWindow& speed_of(const Topic& topic) const;
  void count_messages();
  void update_windows(std::int64_t now_ms);
  void on_finished(Topic& topic, std::int64_t count, std::int64_t now_ms);
  std::int64_t window_of(const Topic& topic) const;
  std::int64_t beyond_spare(const Topic& topic) const;
  std::int64_t room_of(const Topic& topic) const;
  std::int64_t batch_of(const Queue& queue) const;
  std::int64_t backlog_batch_of(const Queue& queue) const;
  std::int64_t busy_handlers(const Queue& queue) const;
  bool has_free_handler(const Queue& queue) const;
  void advance_probes(std::int64_t now_ms);
  void judge_probe(const std::string& name, Topic& topic, const wire::ConsumerRunningInfo& report);

  // consumer_pops.cc
  PopGate& gate_of(Queues::value_type& entry, std::int64_t now_ms);
  std::shared_ptr<ArrivalWatch> topic_watch_of(const PopGate& gate) const;
  bool reads_all_queues(const Queue& queue, const TopicReaders& topic) const;
  void drive_gates(std::int64_t now_ms);
  std::vector<Queues::value_type*> admit(std::vector<Queues::value_type*> candidates, std::int64_t now_ms);
  Readers readers(std::int64_t now_ms) const;
  void start_pops(std::int64_t now_ms);
  std::int64_t pop_count(const Queue& queue, std::int64_t shares, std::int64_t room) const;
  bool start_pop(Queues::value_type& entry, std::int64_t count, bool of_all_queues, std::int64_t now_ms);
  bool waits_by_notification(const Queue& queue) const;
  void wait_for_arrival(Queues::value_type& entry, bool of_all_queues, std::int64_t now_ms);
  std::int64_t poll_time_ms(const Queues::value_type& entry, std::int64_t now_ms) const;
  bool uses_orderly_pop(const wire::MessageQueue& name) const;

  // consumer_responses.cc
  void accept(Queues::value_type& entry, PoppedBatch batch, bool of_all_queues, std::int64_t now_ms);
  void note_empty(const Queues::value_type& entry, bool of_all_queues, std::int64_t now_ms);
  void skip_replayed(PoppedBatch& batch, std::int64_t now_ms);
  void note_outage(const Queues::value_type& entry, const wire::Command& response, std::int64_t now_ms);

  // consumer_retries.cc
  std::int64_t pull_ahead(Queues::value_type& entry, std::int64_t room, std::int64_t now_ms);
  void advance_read_ahead(Queues::value_type& entry, std::int64_t now_ms);
  void on_read_ahead_response(Queue& queue, const wire::Command& response, std::int64_t now_ms);

  // consumer_order.cc
  std::int64_t keep_ms() const;
  Leases::Term lease_term() const;
  bool carries_receipts() const;
  void doubt_locks(const std::string& broker, std::int64_t now_ms);
  void relock_if_due(Queues::value_type& entry, std::int64_t now_ms);
  bool waits_for_holder(Queue& queue, std::int64_t now_ms);

  // consumer_slow_messages.cc
  bool can_prove_finished(const wire::MessageQueue& name) const;
  bool holds_too_many(const Queues::value_type& entry, std::int64_t now_ms) const;
  void limit_held_messages(std::int64_t now_ms);

  // consumer_reports.cc
  std::int64_t apply_cache(Queues::value_type& entry, const wire::ProcessQueueInfo& cache);
  void watch_polling(Queue& queue, const wire::ProcessQueueInfo& info, std::int64_t now_ms);
  bool needs_watching(const Queue& queue, std::int64_t now_ms);
  bool commits_hide_progress(std::int64_t now_ms) const;
  void request_report(std::int64_t now_ms);

  std::shared_ptr<Group> group_;
  std::string unique_id_;
  Settings settings_;
  ClientProfile profile_;
  Leases leases_;
  std::map<std::string, Topic> topics_;  // Those that have a queue.
  Queues queues_;
  std::map<wire::MessageQueue, std::int64_t> starts_;  // Returned by committed_offset(), and not pulled yet.
  PrefetchWindow speed_;                               // Over all topics.
  std::int64_t unfinished_ = 0, beyond_spare_ = 0;     // Sums over the topics, as of the last advance().
  Actions actions_;
  std::uint64_t pops_ = 0;
  Reports reports_ = Reports::pending;
  std::int64_t next_report_ms_ = 0;  // kNever while a request is in flight.
  std::int64_t report_interval_ms_ = 0;
  std::int64_t reported_ms_ = 0;
  std::int64_t patience_ms_;  // How long a lite pull consumer may leave a message unpolled.
  std::int64_t popped_ms_ = 0;
  bool is_stopping_ = false;
  bool is_closed_ = false;
};

// The error text for a pull or commit at an offset of the client's own choice.
std::string seek_error(std::string_view group, std::int64_t offset);

}  // namespace gantry::pull_via_pop

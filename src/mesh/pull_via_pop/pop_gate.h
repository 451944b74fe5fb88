// Holds back a group's POPs on one topic of one broker until they would start at the right offset.
//
// With popConsumerKVServiceEnable ("RocksDB mode"), Apache's POP starts where the group last *pulled*, which skips
// everything that a stopped pull consumer had prefetched. A pull just before the committed offset moves that position
// back. A stopped consumer's long poll can move it forward again, so the gate first waits until none can be left.
//
// The gate also carries out the offset resets that a broker leaves to its clients. All consumers of the group in this
// proxy share it, and any of them sends its requests, one at a time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/error.h"
#include "wire/command.h"

namespace gantry::pull_via_pop {

class PopGate {
 public:
  // Stock clients ask for long polls of up to 20 s, and Apache's broker ends them up to 5 s late.
  static constexpr std::int64_t kLongPollMs = 30'000;
  // Before a reset, the POPs of all proxies must have ended: a POP in flight would overwrite the new offset.
  static constexpr std::int64_t kResetDelayMs = 6'000;

  struct Target {
    std::string group, topic, broker;
    bool is_orderly = false;
  };
  struct Reader {
    bool has_filter = false;
  };

  // From `quiet_at_ms` on, no long poll of an unconverted consumer can be left on the broker.
  PopGate(Target target, std::int64_t quiet_at_ms) : target_(std::move(target)), quiet_at_ms_(quiet_at_ms) {}

  // Whether the queue may be popped. If not, the gate starts to prepare it.
  bool admit(std::int32_t queue_id, Reader reader, std::int64_t now_ms);
  // The request to send now, if any. It needs one call of on_response().
  std::optional<wire::Command> take_request(std::int64_t now_ms);
  // After an error the gate stays closed, and repeats the request later.
  Result<void> on_response(const wire::Command& response, std::int64_t now_ms);

  // The broker has told its clients to move the queue to `offset`. Repeated calls during the reset have no effect.
  void reset(std::int32_t queue_id, std::int64_t offset, std::int64_t now_ms);
  // The broker may have restarted or been replaced, so everything is checked again.
  void recheck();
  // From the topic's route. A master's settings do not always show that it has slaves.
  void on_slaves_seen() { has_replicas_ = true; }
  // True every 10 s. The caller then looks up how many queues the topic has on the broker.
  bool take_count_request(std::int64_t now_ms);
  void on_queue_count(std::size_t count) { queue_count_ = count; }

  const Target& target() const { return target_; }
  bool has_work() const;
  bool is_resetting() const;
  bool is_rocksdb() const { return mode_ == Mode::rocksdb; }
  bool allows_ack_batches() const { return allows_ack_batches_; }
  bool may_be_rocksdb() const { return may_be_rocksdb_; }
  // RocksDB mode moves the offset past a message when it is popped, and slaves copy only the offset. An orderly POP
  // moves it with the acknowledgement.
  bool may_lose_on_failover() const { return may_be_rocksdb_ && has_replicas_ && !target_.is_orderly; }
  // Whether `count` queues are all that the topic has on the broker, and all may be popped.
  bool is_open_for_all(std::size_t count) const;
  // Whether messages are waiting only because a long poll may be left.
  bool delays_backlog() const { return delays_backlog_; }

 private:
  // A broker that does not show its settings is treated as one in RocksDB mode.
  enum class Mode { pending, file, rocksdb, hidden };
  enum class Step { watch, query, commit, rewind, open };
  struct Queue {
    Reader reader;
    Step step = Step::watch;
    std::int64_t offset = 0;  // To commit, or to rewind to.
    std::optional<std::int64_t> first_end;
    bool was_quiet = false;
    bool is_reset = false;
  };

  wire::Command request_for(std::int32_t queue_id, const Queue& queue) const;
  void on_config(const wire::Command& response);
  void use_mode(Mode mode, bool resets_by_itself);
  void on_stats(const wire::Command& response, std::int64_t now_ms);
  void on_step(Queue& queue, const wire::Command& response, std::int64_t now_ms);

  Target target_;
  std::int64_t quiet_at_ms_;
  Mode mode_ = Mode::pending;
  bool resets_by_itself_ = false;  // `gantry broker` moves the offsets before it tells the clients.
  bool delays_backlog_ = false;
  bool allows_ack_batches_ = false;
  bool may_be_rocksdb_ = false, has_replicas_ = false;  // These outlast recheck(), for the POPs in flight.
  std::map<std::int32_t, Queue> queues_;
  std::size_t queue_count_ = 0;               // 0 if unknown.
  std::optional<std::int32_t> request_code_;  // Of the request in flight.
  std::int32_t request_queue_ = 0;
  std::int64_t next_request_ms_ = 0, next_stats_ms_ = 0, next_count_ms_ = 0, opens_at_ms_ = 0;
};

}  // namespace gantry::pull_via_pop

#include "pull_via_pop/pop_gate.h"

#include <algorithm>
#include <ranges>

#include "base/parse_number.h"
#include "wire/bodies/stats.h"
#include "wire/broker_config.h"
#include "wire/codes.h"
#include "wire/headers/admin.h"
#include "wire/headers/offset.h"
#include "wire/headers/pull.h"

namespace gantry::pull_via_pop {
namespace {

constexpr std::int64_t kStatsIntervalMs = 40;
constexpr std::int64_t kGateRetryMs = 1'000;
constexpr std::int64_t kOtherResetsMs = 1'000;  // Lets the other proxies commit the same offsets first.

bool is_denied(const wire::Command& response) {
  return response.code == wire::response_code::kNoPermission ||
         response.code == wire::response_code::kRequestCodeNotSupported;
}

bool is_expected(std::int32_t request_code, const wire::Command& response) {
  namespace rc = wire::response_code;
  if (response.code == rc::kSuccess) return true;
  switch (request_code) {
    case wire::request_code::kGetBrokerConfig:
    case wire::request_code::kGetConsumeStats: return is_denied(response);
    case wire::request_code::kQueryConsumerOffset: return response.code == rc::kQueryNotFound;
    case wire::request_code::kPullMessage:
      return response.code == rc::kPullNotFound || response.code == rc::kPullRetryImmediately ||
             response.code == rc::kPullOffsetMoved;
    default: return false;
  }
}

}  // namespace

bool PopGate::admit(std::int32_t queue_id, Reader reader, std::int64_t now_ms) {
  Queue& queue = queues_[queue_id];
  queue.reader = reader;
  if (mode_ == Mode::file && queue.step == Step::watch) queue.step = Step::open;
  return queue.step == Step::open && now_ms >= opens_at_ms_;
}

bool PopGate::has_work() const {
  return std::ranges::any_of(queues_ | std::views::values, [](const Queue& queue) { return queue.step != Step::open; });
}

bool PopGate::is_resetting() const { return std::ranges::any_of(queues_ | std::views::values, &Queue::is_reset); }

bool PopGate::is_open_for_all(std::size_t count) const {
  return count == queue_count_ && queues_.size() >= count && !has_work();
}

bool PopGate::take_count_request(std::int64_t now_ms) {
  constexpr std::int64_t kCountIntervalMs = 10'000;
  if (now_ms < next_count_ms_) return false;
  next_count_ms_ = now_ms + kCountIntervalMs;
  return true;
}

void PopGate::reset(std::int32_t queue_id, std::int64_t offset, std::int64_t now_ms) {
  if (resets_by_itself_) return;
  Queue& queue = queues_[queue_id];
  if (queue.is_reset && queue.offset == offset) return;
  queue.step = Step::commit;
  queue.offset = offset;
  queue.is_reset = true;
  next_request_ms_ = now_ms + kResetDelayMs;
  if (request_queue_ == queue_id) request_queue_ = -1;  // The response in flight is out of date.
}

void PopGate::recheck() {
  if (request_code_ || is_resetting()) return;
  mode_ = Mode::pending;
  queues_.clear();
}

std::optional<wire::Command> PopGate::take_request(std::int64_t now_ms) {
  if (request_code_ || now_ms < next_request_ms_ || !has_work()) return std::nullopt;
  const auto active = std::ranges::find_if(
      queues_, [](const auto& entry) { return entry.second.step != Step::watch && entry.second.step != Step::open; });
  wire::Command request;
  if (mode_ == Mode::pending) {
    request = wire::make_request(wire::request_code::kGetBrokerConfig);
  } else if (active != queues_.end()) {
    request_queue_ = active->first;
    request = request_for(active->first, active->second);
  } else if (mode_ != Mode::file && now_ms >= next_stats_ms_) {
    wire::GetConsumeStatsRequestHeader header;
    header.consumer_group = target_.group;
    header.topic = target_.topic;
    request = wire::make_request(wire::request_code::kGetConsumeStats, header);
  } else {
    return std::nullopt;
  }
  request.fields.set("bname", target_.broker);
  request_code_ = request.code;
  return request;
}

wire::Command PopGate::request_for(std::int32_t queue_id, const Queue& queue) const {
  const auto addressed = [&](auto header) {
    header.consumer_group = target_.group;
    header.topic = target_.topic;
    header.queue_id = queue_id;
    return header;
  };
  if (queue.step == Step::query)
    return wire::make_request(wire::request_code::kQueryConsumerOffset,
                              addressed(wire::QueryConsumerOffsetRequestHeader()));
  if (queue.step == Step::commit) {
    auto commit = addressed(wire::UpdateConsumerOffsetRequestHeader());
    commit.commit_offset = queue.offset;
    return wire::make_request(wire::request_code::kUpdateConsumerOffset, commit);
  }
  // The broker stores the pull's next offset. Before the start of the queue, that is its first message.
  auto pull = addressed(wire::PullMessageRequestHeader());
  pull.queue_offset = queue.offset - 1;
  pull.max_messages = 1;
  pull.sys_flag = wire::pull_flag::kSubscription;
  pull.subscription = "*";
  pull.expression_type = "TAG";
  return wire::make_request(wire::request_code::kPullMessage, pull);
}

Result<void> PopGate::on_response(const wire::Command& response, std::int64_t now_ms) {
  const std::int32_t code = std::exchange(request_code_, std::nullopt).value_or(0);
  const bool lacks_offset = code == wire::request_code::kQueryConsumerOffset &&
                            response.code == wire::response_code::kSuccess &&
                            parse_number<std::int64_t>(response.fields.get("offset")).value_or(-1) < 0;
  if (!is_expected(code, response) || lacks_offset) {
    next_request_ms_ = std::max(next_request_ms_, now_ms + kGateRetryMs);
    return fail(Errc::unavailable, "POP needs the master of broker {}, which failed to prepare topic {}: {}",
                target_.broker, target_.topic, response.remark);
  }
  if (code == wire::request_code::kGetBrokerConfig) {
    on_config(response);
  } else if (code == wire::request_code::kGetConsumeStats) {
    on_stats(response, now_ms);
  } else if (const auto queue = queues_.find(request_queue_); queue != queues_.end()) {
    on_step(queue->second, response, now_ms);
  }
  return {};
}

void PopGate::on_config(const wire::Command& response) {
  // A broker stores acknowledgements as timer messages, and gives all batches for one POP the same ID. Its RocksDB timers
  // keep only one message for each ID.
  const wire::BrokerConfig config(response.body);
  allows_ack_batches_ = !is_denied(response) && response.version >= wire::kVersion5_2_0 && !config.has_rocksdb_timers();
  if (is_denied(response)) return use_mode(Mode::hidden, false);
  has_replicas_ = has_replicas_ || config.has_replicas();
  use_mode(config.has_rocksdb_pop() ? Mode::rocksdb : Mode::file, !config.is_apache());
}

void PopGate::use_mode(Mode mode, bool resets_by_itself) {
  mode_ = mode;
  may_be_rocksdb_ = mode != Mode::file;
  resets_by_itself_ = resets_by_itself;
  for (Queue& queue : queues_ | std::views::values) {
    if (mode_ == Mode::file && queue.step == Step::watch) queue.step = Step::open;
  }
}

void PopGate::on_stats(const wire::Command& response, std::int64_t now_ms) {
  next_stats_ms_ = now_ms + (is_denied(response) ? kGateRetryMs : kStatsIntervalMs);
  std::map<std::int32_t, wire::OffsetWrapper> offsets;
  if (const auto stats = wire::decode_body<wire::ConsumeStats>(response.body); stats && !is_denied(response)) {
    if (stats->retry_messages) return use_mode(Mode::file, true);  // Only `gantry broker` reports this.
    for (const auto& [name, entry] : stats->offset_table) {
      if (name.topic == target_.topic) offsets[name.queue_id] = entry;
    }
  }
  queue_count_ = offsets.size();
  delays_backlog_ = false;
  for (auto& [queue_id, queue] : queues_) {
    if (queue.step != Step::watch) continue;
    const auto found = offsets.find(queue_id);
    const wire::OffsetWrapper* known = found == offsets.end() ? nullptr : &found->second;
    const bool is_ahead = known != nullptr && known->pull_offset > known->consumer_offset;
    // Only early releases of this mode start an orderly POP at the pull offset, and a needless pull makes them repeat
    // one batch for ever.
    if (target_.is_orderly || queue.was_quiet || now_ms >= quiet_at_ms_) {
      queue.step = is_ahead || (known == nullptr && !target_.is_orderly) ? Step::query : Step::open;
      continue;
    }
    if (known != nullptr) {
      // A long poll waits at the end of the queue, until a message passes its filter. One more reading follows, so
      // that a poll that has just been woken can finish.
      queue.first_end = queue.first_end.value_or(known->broker_offset);
      const bool has_woken = known->pull_offset < known->broker_offset || known->broker_offset > *queue.first_end;
      queue.was_quiet = has_woken && (!queue.reader.has_filter || known->pull_offset == 0);
    }
    if (!queue.was_quiet &&
        (is_denied(response) || (known != nullptr && known->broker_offset > known->consumer_offset)))
      delays_backlog_ = true;
  }
}

void PopGate::on_step(Queue& queue, const wire::Command& response, std::int64_t now_ms) {
  if (queue.step == Step::query) {
    const bool is_new_group = response.code != wire::response_code::kSuccess;
    queue.offset = is_new_group ? 0 : parse_number<std::int64_t>(response.fields.get("offset")).value_or(0);
    queue.step = Step::rewind;
  } else if (queue.step == Step::commit && mode_ != Mode::file && !target_.is_orderly) {
    queue.step = Step::rewind;
  } else {
    queue.step = Step::open;
    if (std::exchange(queue.is_reset, false)) opens_at_ms_ = now_ms + kOtherResetsMs;
  }
}

}  // namespace gantry::pull_via_pop

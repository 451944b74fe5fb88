// Applies the brokers' responses to a Consumer.
#include "base/parse_number.h"
#include "pull_via_pop/consumer.h"
#include "queueing/broker_clocks.h"
#include "wire/codes.h"

namespace gantry::pull_via_pop {
namespace {

namespace status = wire::response_code;

std::string pop_error(const wire::MessageQueue& queue, const wire::Command& response) {
  if (response.code == status::kRequestCodeNotSupported)
    return fmt::format("broker {} does not support POP; --pull-via-pop needs RocketMQ 5.1", queue.broker_name);
  if (response.code == status::kServiceNotAvailable)
    return fmt::format("POP needs the master of broker {}: {}", queue.broker_name, response.remark);
  return fmt::format("POP from broker {} failed: {}", queue.broker_name, response.remark);
}

// The limit keeps the sum over all queues from overflowing.
std::int64_t rest_of(const wire::Command& response) {
  constexpr std::int64_t kRestMax = 1'000'000'000;
  return std::clamp<std::int64_t>(parse_number<std::int64_t>(response.fields.get("restNum")).value_or(0), 0, kRestMax);
}

}  // namespace

void Consumer::on_pop_response(const wire::MessageQueue& name, const wire::Command& response, std::int64_t now_ms) {
  Queue& queue = queues_.at(name);
  if (queue.reads_ahead()) return on_read_ahead_response(queue, response, now_ms);
  const bool is_empty = response.code == status::kPollingTimeout || response.code == status::kPullNotFound;
  const bool of_all_queues = std::exchange(queue.pops_all_queues, false);
  ArrivalWatch& watch = queue.watch_of(of_all_queues);
  queue.popping = 0;
  queue.pop_failed = !is_empty && response.code != status::kSuccess;
  const std::int64_t rest = is_empty ? 0 : rest_of(response);
  const auto is_popped = [&](const auto& entry) { return entry.second.gate == queue.gate; };
  const std::int64_t popped_queues = of_all_queues ? std::ranges::count_if(queues_, is_popped) : 1;
  queue.backlog = (rest + popped_queues - 1) / popped_queues;
  if (of_all_queues && rest > kPopMessagesMax) {
    for (auto& [other, sibling] : queues_) {
      if (sibling.gate == queue.gate) sibling.watch.on_backlog();
    }
  }
  if (is_empty) {
    watch.on_empty_pop(now_ms);
  } else {
    watch.on_pop(rest > 0 || queue.pop_failed, now_ms);
  }
  note_outage(*queues_.find(name), response, now_ms);
  if (queue.pop_failed) return fail_pull(queue, response.code, pop_error(name, response), now_ms);
  if (queueing::is_expired_pop(response))
    return fail_pull(queue, status::kSystemError, pop_error(name, response) + "; the broker is slow", now_ms);
  if (is_empty) {
    // A POP that does not wait is also empty when it finds the queue locked by another one.
    const bool has_waited = !waits_by_notification(queue);
    if (has_waited || watch.is_quiet(now_ms)) note_empty(*queues_.find(name), of_all_queues, now_ms);
    if (has_waited) queue.respond_by_ms = now_ms;
    return;
  }
  auto batch = read_popped_batch(response, group_->name(), name);
  if (!batch) return fail_pull(queue, status::kSystemError, batch.error().message, now_ms);
  accept(*queues_.find(name), std::move(*batch), of_all_queues, now_ms);
  if (queue.read_ahead && !is_closed_) queue.read_ahead->on_batch(response, now_ms);
}

void Consumer::on_notification_response(const wire::MessageQueue& name, const wire::Command& response,
                                        std::int64_t now_ms) {
  Queue& queue = queues_.at(name);
  ArrivalWatch& watch = queue.watch_of(std::exchange(queue.waits_for_all_queues, false));
  note_outage(*queues_.find(name), response, now_ms);
  if (response.code != status::kSuccess) return watch.on_wait_failed();
  watch.on_broker_version(response.version);
  if (response.fields.get("hasMsg") == "true") return watch.on_arrival();
  watch.on_nothing();
}

void Consumer::note_empty(const Queues::value_type& entry, bool of_all_queues, std::int64_t now_ms) {
  if (!of_all_queues) return group_->history().on_empty(entry.first, now_ms);
  for (const auto& [name, queue] : queues_) {
    if (queue.gate == entry.second.gate) group_->history().on_empty(name, now_ms);
  }
}

void Consumer::note_outage(const Queues::value_type& entry, const wire::Command& response, std::int64_t now_ms) {
  if (!is_unavailable(response)) return;
  group_->history().on_unavailable(entry.first.broker_name, now_ms);
  if (entry.second.gate) entry.second.gate->recheck();
  doubt_locks(entry.first.broker_name, now_ms);
}

void Consumer::accept(Queues::value_type& entry, PoppedBatch batch, bool of_all_queues, std::int64_t now_ms) {
  const auto& [name, source] = entry;
  if (batch.receipts.size() == 1 && entry.second.messages.relock(batch.receipts.front())) return;
  popped_ms_ = now_ms;
  group_->on_popped(batch.receipts.size(), batch.redeliveries);
  // The other group has its own offsets, so it still receives these messages.
  for (Receipt& receipt : batch.foreign) {
    warn(
        fmt::format("the POP retry topic {0} is also the retry topic of group {1}_{2}, which receives this group's "
                    "redeliveries; set enableRetryTopicV2=true on the brokers",
                    receipt.topic, group_->name(), name.topic));
    leases_.acknowledge(leases_.add(std::move(receipt), now_ms));
  }
  for (Receipt& receipt : batch.receipts) {
    receipt.is_lost_on_failover = source.gate && source.gate->may_lose_on_failover();
    receipt.allows_batch = source.gate && source.gate->allows_ack_batches();
  }
  skip_replayed(batch, now_ms);
  const auto buffer = [&](Queue& queue, PoppedBatch part) {
    if (!queue.messages.has_buffered()) queue.offered_ms = now_ms;
    queue.messages.add(std::move(part), now_ms);
  };
  if (!of_all_queues) return buffer(entry.second, std::move(batch));
  for (auto& [queue_id, part] : split_by_queue(std::move(batch))) {
    // A queue that was just added to the topic gets its offsets with the client's first pull.
    const wire::MessageQueue target{name.broker_name, queue_id, name.topic};
    if (!queues_.contains(target)) add_queue(target, 0).active_ms = now_ms;
    buffer(queues_.at(target), std::move(part));
  }
  for (auto& [other, queue] : queues_) {
    if (queue.gate == source.gate) queue.backlog = source.backlog;
  }
}

// The history has no orderly messages. Another proxy would repeat the ones that it does not know, and skipping their
// successors here would leave an older message as the last one processed.
void Consumer::skip_replayed(PoppedBatch& batch, std::int64_t now_ms) {
  std::vector<Receipt> replayed = extract_if(batch, [&](const Receipt& receipt) {
    return !receipt.is_orderly() && group_->history().is_replayed(receipt, now_ms);
  });
  group_->on_skipped(replayed.size());
  for (Receipt& receipt : replayed) leases_.acknowledge(leases_.add(std::move(receipt), now_ms));
}

void Consumer::on_gate_response(PopGate& gate, const wire::Command& response, std::int64_t now_ms) {
  if (is_unavailable(response)) group_->history().on_unavailable(gate.target().broker, now_ms);
  const Result<void> result = gate.on_response(response, now_ms);
  if (result && gate.may_lose_on_failover()) {
    warn(
        fmt::format("broker {} has replicas and {} RocksDB POP mode, where a failover can lose the messages in "
                    "progress; set popConsumerKVServiceEnable=false on the brokers, or do not convert this group",
                    gate.target().broker, gate.is_rocksdb() ? "is in" : "may be in"));
  }
  if (result && gate.delays_backlog()) {
    warn(
        fmt::format("broker {} may be in RocksDB POP mode, so topic {} waits up to {} s for the long polls of earlier "
                    "consumers to end",
                    gate.target().broker, gate.target().topic, PopGate::kLongPollMs / 1'000));
  }
  if (result) return;
  const std::int32_t code = response.code == status::kSuccess ? status::kSystemError : response.code;
  for (auto& [name, queue] : queues_) {
    if (queue.gate.get() == &gate) fail_pull(queue, code, result.error().message, now_ms);
  }
}

}  // namespace gantry::pull_via_pop

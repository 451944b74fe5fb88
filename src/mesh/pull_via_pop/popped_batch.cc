#include "pull_via_pop/popped_batch.h"

#include <algorithm>
#include <utility>

#include "base/parse_number.h"
#include "pull_via_pop/returned_retries.h"
#include "queueing/topic_names.h"
#include "wire/headers/pop.h"
#include "wire/message.h"

namespace gantry::pull_via_pop {
namespace {

template <class... Parts>
std::uint64_t hash_of(const Parts&... parts) {
  constexpr std::uint64_t kOddMultiplier = 0x9e3779b97f4a7c15;
  std::uint64_t mixed = 0;
  ((mixed = (mixed + std::hash<Parts>()(parts)) * kOddMultiplier), ...);
  return mixed;
}

void identify(const wire::MessageView& message, std::string_view topic, Receipt& receipt) {
  receipt.fingerprint = hash_of(message.physical_offset, message.store_timestamp_ms, message.body_crc);
  if (const auto id = message.property(wire::property::kUniqueKey))
    receipt.identity = hash_of(*id, topic, message.born_timestamp_ms, message.body_crc);
  if (receipt.handle.retry != wire::RetryKind::normal)
    receipt.first_pop_time_ms =
        parse_number<std::int64_t>(message.property(wire::property::kFirstPopTime).value_or(""));
}

class BatchReader {
 public:
  BatchReader(wire::PopMessageResponseHeader header, std::vector<wire::PopStartOffset> starts, std::string_view group,
              const wire::MessageQueue& queue)
      : header_(std::move(header)), starts_(std::move(starts)), group_(group), queue_(queue) {}

  Result<PoppedBatch> read(std::string_view records) const {
    PoppedBatch batch;
    batch.records.reserve(records.size());
    Result<void> added;
    const auto parsed = wire::for_each_message(records, [&](const wire::MessageView& message) {
      added = add(message, batch);
      return added.has_value();
    });
    if (!parsed) return std::unexpected(parsed.error());
    if (!added) return std::unexpected(added.error());
    return batch;
  }

 private:
  Result<void> add(const wire::MessageView& message, PoppedBatch& batch) const {
    if ((message.sys_flag & wire::sys_flag::kInnerBatch) != 0)
      return fail(Errc::unimplemented, "topic {} uses batch consume queues, which cannot be converted", queue_.topic);
    auto receipt = receipt_of(message);
    if (!receipt) return std::unexpected(receipt.error());
    const bool is_retry = queueing::is_retry_topic(receipt->topic);
    if (is_foreign(message, *receipt)) {
      batch.foreign.push_back(std::move(*receipt));
      return {};
    }
    identify(message, queue_.topic, *receipt);
    if (is_retry) ++batch.redeliveries;
    batch.receipts.push_back(std::move(*receipt));
    if (is_retry) return append_retry(message, batch.records);
    batch.records.append(message.record);
    return {};
  }

  // A broker marks every message that it moves to a POP retry topic. One without the mark was sent back by a consumer.
  bool is_foreign(const wire::MessageView& message, const Receipt& receipt) const {
    return receipt.handle.retry == wire::RetryKind::retry_v1 && !queueing::is_retry_topic(queue_.topic) &&
           message.property(wire::property::kRetryTopic) && !message.property(wire::property::kFirstPopTime);
  }

  Result<Receipt> receipt_of(const wire::MessageView& message) const {
    // A broker that hides the retry topic's name puts the receipt into the message.
    if (const auto text = message.property(wire::property::kPopCk)) {
      auto handle = wire::decode_receipt(*text);
      if (handle && handle->pop_time_ms == header_.pop_time_ms) {
        handle->queue_offset = handle->queue_offset.value_or(message.queue_offset);
        std::string topic = wire::real_topic(queue_.topic, group_, handle->retry);
        return Receipt{std::move(topic), std::move(*handle)};
      }
    }
    const wire::RetryKind kind = wire::retry_kind_of(message.topic);
    // Before 5.2, a broker marks the topic that the POP names as normal, even if it is the group's retry topic.
    const bool is_named_topic = message.topic == queue_.topic;
    const auto start = std::ranges::find_if(starts_, [&](const wire::PopStartOffset& entry) {
      const bool is_of_topic = entry.retry == kind || (is_named_topic && entry.retry == wire::RetryKind::normal);
      return is_of_topic && entry.queue_id == message.queue_id;
    });
    if (start == starts_.end())
      return fail(Errc::corrupt, "the POP response has no start offset for queue {}", message.queue_id);
    return Receipt{std::string(message.topic),
                   {start->start_offset, header_.pop_time_ms, header_.invisible_time_ms, header_.revive_queue_id, kind,
                    queue_.broker_name, message.queue_id, message.queue_offset}};
  }

  Result<void> append_retry(wire::MessageView message, std::string& records) const {
    std::string properties(message.properties);
    wire::erase_property(properties, wire::property::kPopCk);
    correct_origin(properties, group_);
    message.properties = properties;
    message.topic = queue_.topic;
    message.queue_id = queue_.queue_id;
    return wire::encode_record(message, records);
  }

  wire::PopMessageResponseHeader header_;
  std::vector<wire::PopStartOffset> starts_;
  std::string_view group_;
  const wire::MessageQueue& queue_;
};

}  // namespace

Result<PoppedBatch> read_popped_batch(const wire::Command& response, std::string_view group,
                                      const wire::MessageQueue& queue) {
  auto header = wire::decode_header<wire::PopMessageResponseHeader>(response.fields);
  if (!header) return std::unexpected(header.error());
  auto starts = wire::decode_start_offsets(header->start_offset_info.value_or(""));
  if (!starts) return std::unexpected(starts.error());

  const auto counts = wire::decode_order_counts(header->order_count_info.value_or(""));
  const BatchReader reader(std::move(*header), std::move(*starts), group, queue);
  auto batch = reader.read(response.body);
  if (batch && counts && batch->redeliveries == 0) {
    const auto is_repeated = [](const wire::PopOrderCount& entry) { return entry.queue_offset && entry.count > 0; };
    batch->redeliveries = static_cast<std::size_t>(std::ranges::count_if(*counts, is_repeated));
  }
  return batch;
}

Result<PoppedBatch> read_pulled_batch(std::string_view records, std::string_view group,
                                      const wire::MessageQueue& queue) {
  wire::PopMessageResponseHeader header;
  header.revive_queue_id = wire::kPopOrderReviveQueue;
  const wire::PopStartOffset start{wire::retry_kind_of(queue.topic), queue.queue_id, 0};
  auto batch = BatchReader(std::move(header), {start}, group, queue).read(records);
  if (!batch) return batch;
  for (Receipt& receipt : batch->receipts) receipt.is_pulled = true;
  return batch;
}

std::map<std::int32_t, PoppedBatch> split_by_queue(PoppedBatch batch) {
  std::map<std::int32_t, PoppedBatch> parts;
  auto receipt = batch.receipts.begin();
  (void)wire::for_each_message(batch.records, [&](const wire::MessageView& message) {
    PoppedBatch& part = parts[message.queue_id];
    part.records.append(message.record);
    part.receipts.push_back(std::move(*receipt++));
  });
  return parts;
}

std::vector<Receipt> extract_if(PoppedBatch& batch, const std::function<bool(const Receipt&)>& matches) {
  std::vector<bool> is_match;
  is_match.reserve(batch.receipts.size());
  for (const Receipt& receipt : batch.receipts) is_match.push_back(matches(receipt));
  std::vector<Receipt> extracted;
  if (std::ranges::find(is_match, true) == is_match.end()) return extracted;
  const std::string records = std::exchange(batch.records, {});
  std::vector<Receipt> receipts = std::exchange(batch.receipts, {});
  std::size_t index = 0;
  (void)wire::for_each_message(records, [&](const wire::MessageView& message) {
    if (!is_match[index]) batch.records.append(message.record);
    (is_match[index] ? extracted : batch.receipts).push_back(std::move(receipts[index]));
    ++index;
  });
  return extracted;
}

void renumber(std::string& records, std::int64_t first_offset) {
  (void)wire::for_each_message(records, [&](const wire::MessageView& message) {
    const auto position = static_cast<std::size_t>(message.record.data() - records.data());
    wire::patch_queue_offset(std::span(records).subspan(position), first_offset++);
  });
}

}  // namespace gantry::pull_via_pop

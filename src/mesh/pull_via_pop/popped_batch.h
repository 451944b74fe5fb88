// Turns a POP response into the records of a pull response, and the receipts that acknowledge them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "wire/bodies/message_queue.h"
#include "wire/command.h"
#include "wire/pop_receipt.h"

namespace gantry::pull_via_pop {

inline constexpr std::int64_t kPopMessagesMax = 32;  // The brokers' limit.

struct Receipt {
  std::string topic;        // Where the message is stored. For a redelivery, this is a POP retry topic.
  wire::PopReceipt handle;  // Always has a queue offset.
  // Tells the message from another one at its offset, which a new master stores if it had not received this one.
  std::uint64_t fingerprint = 0;
  // The same for a message and its redeliveries. 0 if the producer gave it no ID.
  std::uint64_t identity = 0;
  std::optional<std::int64_t> first_pop_time_ms{};  // Of a redelivery, on the broker's clock.
  bool is_lost_on_failover = false;                 // Only the current master knows that the message is unacknowledged.
  bool is_pulled = false;                           // It was read ahead, so the broker has not issued a receipt yet.
  bool allows_batch = false;                        // Its broker takes BATCH_ACK_MESSAGE.

  bool is_orderly() const { return handle.revive_queue_id == wire::kPopOrderReviveQueue; }
};

struct PoppedBatch {
  std::string records;
  std::vector<Receipt> receipts;  // One per record.
  std::size_t redeliveries = 0;
  // Failed messages of the group whose retry topic has the name of this group's POP retry topic. They have no records.
  std::vector<Receipt> foreign;
};

// Reads a successful POP response. Redelivered messages are made to look like messages of `queue`.
Result<PoppedBatch> read_popped_batch(const wire::Command& response, std::string_view group,
                                      const wire::MessageQueue& queue);

// Likewise for the records of a pull response (read_ahead.h).
Result<PoppedBatch> read_pulled_batch(std::string_view records, std::string_view group,
                                      const wire::MessageQueue& queue);

// Splits the batch of a POP on all queues of a topic, by queue id.
std::map<std::int32_t, PoppedBatch> split_by_queue(PoppedBatch batch);

// Removes the messages that `matches` selects, and returns their receipts. It is called once for each, in order.
std::vector<Receipt> extract_if(PoppedBatch& batch, const std::function<bool(const Receipt&)>& matches);

// Gives the records of a PoppedBatch consecutive queue offsets.
void renumber(std::string& records, std::int64_t first_offset);

}  // namespace gantry::pull_via_pop

// The opaque strings that clients hand back: receipts, transaction IDs and recall handles. Each holds everything that
// the broker needs, so any replica can serve it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "messaging/status.h"
#include "wire/pop_receipt.h"

namespace gantry::messaging {

// The format of Apache's proxy: the broker's receipt, then the commit log offset. A lite message adds its lite topic,
// which that proxy ignores.
struct Receipt {
  wire::PopReceipt pop;  // Always has its queue offset.
  std::int64_t commit_log_offset = 0;
  std::string lite_topic{};

  std::int64_t expires_ms() const { return pop.pop_time_ms + pop.invisible_time_ms; }
  bool operator==(const Receipt&) const = default;
};
std::string encode_receipt(const Receipt& receipt);
Outcome<Receipt> decode_receipt(std::string_view text);

struct TransactionId {
  std::int64_t queue_offset = 0;  // Both of the half message.
  std::int64_t commit_log_offset = 0;
  std::string broker;

  bool operator==(const TransactionId&) const = default;
};
std::string encode_transaction_id(const TransactionId& id);
Outcome<TransactionId> decode_transaction_id(std::string_view text);

Outcome<std::string> broker_of_recall_handle(std::string_view handle);

}  // namespace gantry::messaging

#include "messaging/handles.h"

#include <absl/strings/escaping.h>

#include <algorithm>

#include "base/parse_number.h"
#include "queueing/lite_topics.h"

namespace gantry::messaging {
namespace {

constexpr std::size_t kHandleBytesMax = 1'024;

// Removes the first field from `text` and returns it.
std::string_view take_field(std::string_view& text, char separator) {
  const std::string_view field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(field.size() + 1, text.size()));
  return field;
}

bool is_plausible(const wire::PopReceipt& receipt) {
  constexpr std::int64_t kMsMax = std::int64_t{1} << 60;
  return receipt.pop_time_ms >= 0 && receipt.pop_time_ms < kMsMax && receipt.invisible_time_ms >= 0 &&
         receipt.invisible_time_ms < kMsMax && receipt.queue_id >= 0 && receipt.revive_queue_id >= 0 &&
         receipt.queue_offset.value_or(-1) >= 0 && !receipt.broker_name.empty();
}

}  // namespace

std::string encode_receipt(const Receipt& receipt) {
  std::string text = wire::encode_receipt(receipt.pop);
  text += ' ';
  text += std::to_string(receipt.commit_log_offset);
  if (!receipt.lite_topic.empty()) text.append(1, ' ').append(receipt.lite_topic);
  return text;
}

Outcome<Receipt> decode_receipt(std::string_view text) {
  constexpr std::ptrdiff_t kSeparators = 8;
  std::ptrdiff_t separators = text.size() <= kHandleBytesMax ? std::ranges::count(text, ' ') : 0;
  std::string_view lite_topic;
  if (separators == kSeparators + 1 && queueing::is_valid_lite_topic(text.substr(text.rfind(' ') + 1))) {
    lite_topic = text.substr(text.rfind(' ') + 1);
    text.remove_suffix(lite_topic.size() + 1);
    --separators;
  }
  if (separators == kSeparators) {
    auto pop = wire::decode_receipt(text);
    const auto offset = parse_number<std::int64_t>(text.substr(text.rfind(' ') + 1));
    if (pop && offset && is_plausible(*pop)) return Receipt{std::move(*pop), *offset, std::string(lite_topic)};
  }
  return reject(v2::INVALID_RECEIPT_HANDLE, "the receipt handle {:?} is malformed", text.substr(0, 128));
}

std::string encode_transaction_id(const TransactionId& id) {
  return fmt::format("{}:{}:{}", id.queue_offset, id.commit_log_offset, id.broker);
}

Outcome<TransactionId> decode_transaction_id(std::string_view text) {
  std::string_view rest = text;
  const auto queue_offset = parse_number<std::int64_t>(take_field(rest, ':'));
  const auto commit_log_offset = parse_number<std::int64_t>(take_field(rest, ':'));
  if (text.size() > kHandleBytesMax || !queue_offset || !commit_log_offset || *queue_offset < 0 ||
      *commit_log_offset < 0)
    return reject(v2::INVALID_TRANSACTION_ID, "the transaction ID {:?} was not issued by Gantry", text.substr(0, 128));
  return TransactionId{*queue_offset, *commit_log_offset, std::string(rest)};
}

// Brokers write "v1 TOPIC BROKER ..." in URL-safe base64.
Outcome<std::string> broker_of_recall_handle(std::string_view handle) {
  std::string text;
  if (handle.size() <= kHandleBytesMax && absl::WebSafeBase64Unescape({handle.data(), handle.size()}, &text)) {
    std::string_view rest = text;
    const std::string_view version = take_field(rest, ' ');
    take_field(rest, ' ');
    const std::string_view broker = take_field(rest, ' ');
    if (version == "v1" && !broker.empty()) return std::string(broker);
  }
  return reject(v2::BAD_REQUEST, "the recall handle is malformed: use the one from the send's receipt");
}

}  // namespace gantry::messaging

#include "queueing/held_messages.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/parse_number.h"

namespace gantry::queueing {

void HeldInQueue::add(const wire::PopReceipt& receipt, std::int64_t age_ms) {
  if (receipt.revive_queue_id == wire::kPopOrderReviveQueue) {
    ordered += receipt.retry == wire::RetryKind::normal ? 1 : 0;
  } else if (receipt.retry != wire::RetryKind::normal) {
    ++retried;
  } else {
    ++unordered;
    oldest_ms = std::max(oldest_ms, age_ms);
  }
}

void HeldInQueue::add(const HeldInQueue& other) {
  unordered += other.unordered;
  ordered += other.ordered;
  retried += other.retried;
  oldest_ms = std::max(oldest_ms, other.oldest_ms);
}

// Seven words per queue, each followed by a space. Neither name can contain one.
std::string encode_held(const HeldMessages& held) {
  std::string text;
  for (const auto& [queue, in] : held) {
    fmt::format_to(std::back_inserter(text), "{} {} {} {} {} {} {} ", queue.topic, queue.broker_name, queue.queue_id,
                   in.unordered, in.ordered, in.retried, in.oldest_ms);
  }
  return text;
}

std::optional<HeldMessages> decode_held(std::string_view text) {
  constexpr std::int64_t kNumberMax = std::int64_t{1} << 42;
  const auto word = [&text] {
    const std::string_view first = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(first.size() + 1, text.size()));
    return first;
  };
  HeldMessages held;
  while (!text.empty()) {
    wire::MessageQueue queue;
    queue.topic = word();
    queue.broker_name = word();
    if (!parse_number(word(), queue.queue_id)) return std::nullopt;
    HeldInQueue& in = held[queue];
    for (std::int64_t* number : {&in.unordered, &in.ordered, &in.retried, &in.oldest_ms}) {
      if (!parse_number(word(), *number) || *number < 0 || *number > kNumberMax) return std::nullopt;
    }
  }
  return held;
}

}  // namespace gantry::queueing

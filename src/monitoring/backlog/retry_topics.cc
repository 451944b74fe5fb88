#include "backlog/retry_topics.h"

#include <limits>

#include "queueing/topic_names.h"
#include "wire/pop_receipt.h"

namespace gantry::lag {
namespace {

// A broker can claim any offset.
void add_up_to_limit(std::int64_t& sum, std::int64_t part) {
  if (__builtin_add_overflow(sum, part, &sum)) sum = std::numeric_limits<std::int64_t>::max();
}

}  // namespace

RetryTopic classic_retry_topic(std::string_view group) { return {queueing::retry_topic(group)}; }

std::array<RetryTopic, 3> retry_topics(std::string_view topic, std::string_view group) {
  return {classic_retry_topic(group), RetryTopic{wire::pop_retry_topic_v1(topic, group), RetryTopic::Kind::pop_v1},
          RetryTopic{wire::pop_retry_topic_v2(topic, group), RetryTopic::Kind::pop_v2}};
}

std::optional<std::int64_t> pending_retries(const RetryTopic& topic, std::span<const RetryQueue> queues) {
  const bool needs_commit = topic.kind == RetryTopic::Kind::pop_v1;
  bool is_own = !needs_commit;
  std::int64_t pending = 0;
  for (const RetryQueue& queue : queues) {
    if (needs_commit && !queue.committed) continue;
    is_own = true;
    add_up_to_limit(pending, pending_in(queue.stored, queue.committed));
  }
  return is_own ? std::optional(pending) : std::nullopt;
}

void add_retries(Retries& retries, const RetryTopic& topic, std::int64_t pending) {
  add_up_to_limit(retries.messages, pending);
  if (topic.is_of_pop()) {
    retries.pop = true;
  } else {
    retries.group = {pending, pending};
  }
}

Inflow inflow_of(const Result<Retries>& retries) {
  if (!retries) return Inflow::unknown;
  return retries->messages > 0 ? Inflow::open : Inflow::closed;
}

}  // namespace gantry::lag

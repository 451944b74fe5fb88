#include "backlog/retry_topics.h"

#include "base/saturating_sum.h"
#include "queueing/topic_names.h"
#include "wire/pop_receipt.h"

namespace gantry::lag {

RetryTopic classic_retry_topic(std::string_view group) { return {queueing::retry_topic(group)}; }

std::array<RetryTopic, 3> retry_topics(std::string_view topic, std::string_view group) {
  return {classic_retry_topic(group), RetryTopic{wire::pop_retry_topic_v1(topic, group), RetryTopic::Kind::pop_v1},
          RetryTopic{wire::pop_retry_topic_v2(topic, group), RetryTopic::Kind::pop_v2}};
}

std::optional<std::int64_t> pending_retries(const RetryTopic& topic, std::span<const RetryQueue> queues) {
  bool is_own = !topic.needs_commit();
  std::int64_t pending = 0;
  for (const RetryQueue& queue : queues) {
    if (topic.needs_commit() && !queue.committed) continue;
    is_own = true;
    pending = saturating_sum(pending, pending_in(queue.stored, queue.committed));
  }
  return is_own ? std::optional(pending) : std::nullopt;
}

void add_retries(Retries& retries, const RetryTopic& topic, std::int64_t pending) {
  retries.messages = saturating_sum(retries.messages, pending);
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

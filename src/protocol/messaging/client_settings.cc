#include "messaging/client_settings.h"

#include <algorithm>
#include <array>
#include <limits>

#include "messaging/lite.h"
#include "queueing/lite_topics.h"

namespace gantry::messaging {
namespace {

void set_exponential(v2::RetryPolicy& policy, const wire::ExponentialRetryPolicy& from) {
  v2::ExponentialBackoff& backoff = *policy.mutable_exponential_backoff();
  set_ms(*backoff.mutable_initial(), from.initial);
  set_ms(*backoff.mutable_max(), from.max);
  backoff.set_multiplier(static_cast<float>(from.multiplier));
}

void set_backoff(v2::RetryPolicy& policy, const wire::GroupRetryPolicy& from) {
  // The delays of a group that sets none, as in Apache's CustomizedRetryPolicy.
  constexpr std::array<std::int64_t, 18> kDefaultSeconds{1,   5,   10,  30,  60,  120,   180,   240,   300,
                                                         360, 420, 480, 540, 600, 1'200, 1'800, 3'600, 7'200};
  if (from.type == "EXPONENTIAL")
    return set_exponential(policy, from.exponential_retry_policy.value_or(wire::ExponentialRetryPolicy{}));
  v2::CustomizedBackoff& backoff = *policy.mutable_customized_backoff();
  if (from.customized_retry_policy) {
    for (const std::int64_t ms : from.customized_retry_policy->next) set_ms(*backoff.add_next(), ms);
  }
  if (backoff.next_size() > 0) return;
  for (const std::int64_t seconds : kDefaultSeconds) backoff.add_next()->set_seconds(seconds);
}

}  // namespace

std::int32_t attempts_of(const wire::SubscriptionGroupConfig& group) {
  return std::clamp(group.retry_max_times, 0, std::numeric_limits<std::int32_t>::max() - 1) + 1;
}

v2::Settings producer_settings(v2::Settings settings, std::size_t body_bytes_max) {
  settings.mutable_metric()->Clear();
  settings.mutable_publishing()->set_max_body_size(static_cast<std::int32_t>(body_bytes_max));
  settings.mutable_publishing()->set_validate_message_type(true);
  v2::RetryPolicy& policy = *settings.mutable_backoff_policy();
  if (policy.max_attempts() <= 0) policy.set_max_attempts(3);
  set_exponential(policy, {.initial = 10, .max = 1'000, .multiplier = 2});
  return settings;
}

v2::Settings consumer_settings(v2::Settings settings, const wire::SubscriptionGroupConfig& group) {
  settings.mutable_metric()->Clear();
  v2::Subscription& subscription = *settings.mutable_subscription();
  subscription.set_fifo(group.consume_message_orderly);
  subscription.set_receive_batch_size(kReceiveBatchMax);
  subscription.set_lite_subscription_quota(lite_quota_of(group));
  subscription.set_max_lite_topic_size(queueing::kLiteTopicBytesMax);
  if (!is_simple_consumer(settings.client_type()) || !subscription.has_long_polling_timeout())
    set_ms(*subscription.mutable_long_polling_timeout(), kReceiveWaitMsMax);
  v2::RetryPolicy& policy = *settings.mutable_backoff_policy();
  policy.Clear();
  policy.set_max_attempts(attempts_of(group));
  set_backoff(policy, group.group_retry_policy);
  return settings;
}

std::int64_t receive_wait_ms(std::optional<std::int64_t> requested_ms, std::optional<std::int64_t> left_ms) {
  // Clients add their request timeout, by default 3 s, to the wait that they want.
  const std::int64_t margin_ms = requested_ms ? 1'000 : 3'000;
  std::int64_t wait_ms = requested_ms.value_or(kReceiveWaitMsMax);
  if (left_ms) wait_ms = std::min(wait_ms, std::max(*left_ms - margin_ms, *left_ms / 4));
  return std::clamp<std::int64_t>(wait_ms, 0, kReceiveWaitMsMax);
}

}  // namespace gantry::messaging

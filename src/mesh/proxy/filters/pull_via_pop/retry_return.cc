#include "proxy/filters/pull_via_pop/retry_return.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "base/parse_number.h"
#include "proxy/filters/pull_via_pop/consumer_driver.h"
#include "pull_via_pop/returned_retries.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"
#include "wire/pop_receipt.h"

namespace gantry::proxy {

void RetryReturn::check(const std::string& topic, const std::string& broker, const pull_via_pop::Signer& signer) {
  constexpr std::int64_t kShortestIntervalMs = 1'000, kLongestIntervalMs = 15'000;
  if (queueing::is_retry_topic(topic) || sources_.size() >= pull_via_pop::Consumer::kQueuesMax) return;
  signer_ = signer;
  const std::int64_t now_ms = alarm_clock_ms();
  for (const std::string& name : {wire::pop_retry_topic_v1(topic, group_), wire::pop_retry_topic_v2(topic, group_)}) {
    Entry& entry = *sources_.try_emplace({broker, 0, name}, Source{topic}).first;
    Source& source = entry.second;
    if (source.is_busy || now_ms < source.next_check_ms) continue;
    source.is_busy = true;
    source.interval_ms = std::clamp(2 * source.interval_ms, kShortestIntervalMs, kLongestIntervalMs);
    source.next_check_ms = now_ms + source.interval_ms;
    // POP commits an offset whenever it reads the topic. Without one, the broker responds with 0 if there are messages.
    const wire::QueryConsumerOffsetRequestHeader header{group_, name, 0, std::nullopt, broker};
    call(entry, wire::make_request(wire::request_code::kQueryConsumerOffset, header),
         [this, &entry](wire::Command&& response) {
           const auto offset = parse_number<std::int64_t>(response.fields.get("offset"));
           if (response.code == wire::response_code::kSuccess && offset) return pull(entry, *offset);
           end(entry, response);
         });
  }
}

void RetryReturn::pull(Entry& entry, std::int64_t offset) {
  wire::PullMessageRequestHeader header;
  header.consumer_group = group_;
  header.topic = entry.first.topic;
  header.broker_name = entry.first.broker_name;
  header.queue_offset = offset;
  header.max_messages = 32;
  header.sys_flag = wire::pull_flag::kSubscription;
  header.subscription = "*";
  header.expression_type = "TAG";
  call(entry, wire::make_request(wire::request_code::kPullMessage, header),
       [this, &entry, offset](wire::Command&& response) {
         const std::int64_t next = parse_number<std::int64_t>(response.fields.get("nextBeginOffset")).value_or(0);
         if (next <= offset) return end(entry, response);
         auto messages = pull_via_pop::returned_retries(response.body, group_, entry.second.origin);
         if (!messages)
           return end(entry, wire::make_response({}, wire::response_code::kSystemError, messages.error().message));
         if (!messages->empty()) {
           spdlog::info("proxy: group {}: returning {} messages from {} to its retry topic", group_, messages->size(),
                        entry.first.topic);
         }
         send(entry, std::move(*messages), next);
       });
}

// The offset is committed after the whole batch, so a failure repeats messages and loses none.
void RetryReturn::send(Entry& entry, std::deque<wire::Command> messages, std::int64_t next_offset) {
  const bool is_sent = messages.empty();
  const wire::UpdateConsumerOffsetRequestHeader commit{group_, entry.first.topic, 0, next_offset,
                                                       entry.first.broker_name};
  wire::Command request =
      is_sent ? wire::make_request(wire::request_code::kUpdateConsumerOffset, commit) : std::move(messages.front());
  if (!is_sent) messages.pop_front();
  call(entry, std::move(request),
       [this, &entry, is_sent, next_offset, messages = std::move(messages)](wire::Command&& response) mutable {
         if (response.code != wire::response_code::kSuccess) return end(entry, response);
         if (is_sent) return pull(entry, next_offset);
         send(entry, std::move(messages), next_offset);
       });
}

void RetryReturn::end(Entry& entry, const wire::Command& response) {
  namespace status = wire::response_code;
  entry.second.is_busy = false;
  for (const std::int32_t usual : {status::kPullNotFound, status::kPullOffsetMoved, status::kPullRetryImmediately,
                                   status::kQueryNotFound, status::kTopicNotExist}) {
    if (response.code == usual) return;
  }
  if (context_.is_open() && log_limit_.admit()) {
    spdlog::warn("proxy: group {}: cannot return the messages of {}: {:?}; see gantry doctor --pull-via-pop {}", group_,
                 entry.first.topic, response.remark, group_);
  }
}

// Keeps this object alive until `on_response` has run.
void RetryReturn::call(Entry& entry, wire::Command request, FilterContext::OnResponse on_response) {
  if (signer_) wire::sign(request, *signer_);
  context_.call(std::move(request), entry.first.broker_name,
                [self = shared_from_this(), on_response = std::move(on_response)](wire::Command&& response) mutable {
                  on_response(std::move(response));
                });
}

}  // namespace gantry::proxy

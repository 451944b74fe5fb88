#include "proxy/filters/pull_via_pop/retry_return.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "base/parse_number.h"
#include "base/shell_word.h"
#include "net/clock.h"
#include "pull_via_pop/consumer.h"
#include "pull_via_pop/returned_retries.h"
#include "queueing/member_id.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"
#include "wire/pop_receipt.h"

namespace gantry::proxy {
namespace {

constexpr std::int64_t kLeftoverCheckMs = 10'000;
constexpr std::int64_t kDeniedLeftoverCheckMs = 600'000;  // Brokers log each denial.
constexpr std::chrono::seconds kUnreadTime{10};

}  // namespace

bool RetryReturn::take_turn(std::string_view topic, std::string_view broker, std::int64_t now_us) {
  if (now_us >= next_turns_us_) {
    turns_.clear();
    next_turns_us_ = now_us + 1'000'000;
  }
  const std::hash<std::string_view> hash;
  return turns_.insert(31 * hash(topic) + hash(broker)).second;
}

void RetryReturn::check(const ActiveRequest& request, const std::string& broker) {
  const std::string topic(request.topic());
  const std::int64_t now_ms = net::steady_now_ms();
  for (const std::string& name : {wire::pop_retry_topic_v1(topic, group_), wire::pop_retry_topic_v2(topic, group_)}) {
    const wire::MessageQueue queue{broker, 0, name};
    if (sources_.size() >= pull_via_pop::Consumer::kQueuesMax && !sources_.contains(queue)) return;
    Entry& entry = *sources_.try_emplace(queue, Source{topic}).first;
    Source& source = entry.second;
    if (source.is_busy || now_ms < source.next_check_ms) continue;
    source.next_check_ms = now_ms + kLeftoverCheckMs;
    const auto signer = environment_.config.pull_via_pop.users.authenticate(request.command);
    if (!signer && !environment_.config.checks_remoting()) continue;  // The proxy has no key for this consumer.
    signer_ = signer.value_or(std::nullopt);                          // With --acl, the filter chain signs.
    source.is_busy = true;
    query_committed(entry, [this, &entry](std::int64_t offset) { check_backlog(entry, offset); });
  }
}

// A broker commits an offset when it creates the topic. Without one, a topic of this name belongs to another group.
void RetryReturn::query_committed(Entry& entry, OnOffset on_offset) {
  const wire::QueryConsumerOffsetRequestHeader header{group_, entry.first.topic, 0, false, entry.first.broker_name};
  call(entry, wire::make_request(wire::request_code::kQueryConsumerOffset, header),
       [this, &entry, on_offset = std::move(on_offset)](wire::Command&& response) mutable {
         const auto offset = parse_number<std::int64_t>(response.fields.get("offset"));
         if (response.code == wire::response_code::kSuccess && offset) return on_offset(*offset);
         end(entry, response);
       });
}

void RetryReturn::check_backlog(Entry& entry, std::int64_t offset) {
  const wire::GetMaxOffsetRequestHeader header{entry.first.topic, 0, true, entry.first.broker_name};
  call(entry, wire::make_request(wire::request_code::kGetMaxOffset, header),
       [this, &entry, offset](wire::Command&& response) {
         entry.second.has_messages = parse_number<std::int64_t>(response.fields.get("offset")) > offset;
         // A user who may not read the offset may still pull.
         if (!entry.second.has_messages && response.code != wire::response_code::kNoPermission)
           return end(entry, response);
         environment_.scope.after(kUnreadTime, [weak = weak_from_this(), &entry, offset] {
           if (const auto self = weak.lock()) self->check_unread(entry, offset);
         });
       });
}

void RetryReturn::check_unread(Entry& entry, std::int64_t offset) {
  query_committed(entry, [this, &entry, offset](std::int64_t current) {
    if (current == offset) return check_members(entry, offset);
    entry.second.is_busy = false;
  });
}

void RetryReturn::check_members(Entry& entry, std::int64_t offset) {
  if (!reads_retries_)
    return give_up(entry, "its consumers read no retry topic, so convert the group until they are consumed");
  // Apache's broker would dead-letter them.
  if (locks_queues_)
    return give_up(entry, "its consumers are orderly, so run a concurrent one until they are consumed");
  wire::Command request = wire::make_request(wire::request_code::kGetConsumerListByGroup);
  request.fields.add("consumerGroup", group_);
  call(entry, std::move(request), [this, &entry, offset](wire::Command&& response) {
    const auto members = wire::decode_body<wire::GetConsumerListByGroupResponseBody>(response.body);
    if (!members) return end(entry, response);
    if (std::ranges::none_of(members->consumer_id_list, queueing::is_proxy_member)) return pull(entry, offset);
    entry.second.is_busy = false;
  });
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
         entry.second.has_messages = true;
         auto messages = pull_via_pop::returned_retries(response.body, group_, entry.second.origin);
         if (!messages) return give_up(entry, messages.error().message);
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
  if (response.code == status::kNoPermission)
    entry.second.next_check_ms = net::steady_now_ms() + kDeniedLeftoverCheckMs;
  give_up(entry, response.remark);
}

void RetryReturn::give_up(Entry& entry, std::string_view reason) {
  entry.second.is_busy = false;
  if (entry.second.has_messages && context_.is_open() && log_limit_.admit()) {
    spdlog::warn("proxy: group {}: cannot return the messages of {}: {:?}; see gantry doctor --pull-via-pop {}", group_,
                 entry.first.topic, reason, as_shell_word(group_));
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

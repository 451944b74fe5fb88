#include "messaging/lite.h"

#include <algorithm>
#include <limits>
#include <span>
#include <utility>

#include "base/parse_number.h"
#include "base/shell_word.h"
#include "queueing/lite_topics.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/send.h"

namespace gantry::messaging {
namespace {

std::optional<wire::LiteOffsetOption> offset_option_of(const v2::OffsetOption& option) {
  switch (option.offset_type_case()) {
    case v2::OffsetOption::kPolicy: return wire::LiteOffsetOption{"POLICY", option.policy()};
    case v2::OffsetOption::kOffset: return wire::LiteOffsetOption{"OFFSET", option.offset()};
    case v2::OffsetOption::kTailN: return wire::LiteOffsetOption{"TAIL_N", option.tail_n()};
    case v2::OffsetOption::kTimestamp: return wire::LiteOffsetOption{"TIMESTAMP", option.timestamp()};
    default: return std::nullopt;
  }
}

// Reads orderCountInfo. For each lite topic, it has either a number for every message, or "0 qo0%OFFSET NUMBER" for
// only those that were delivered before, in no particular order.
class EarlierDeliveries {
 public:
  explicit EarlierDeliveries(std::string_view text) : text_(text) {}

  // Sets the attempts of the consecutive messages of one lite topic.
  void apply(std::span<Popped> messages) {
    if (!peek().contains('%')) {
      for (Popped& message : messages) message.attempt = take_attempt();
      return;
    }
    for (std::string_view entry = peek(); entry.contains('%'); entry = peek()) {
      entry.remove_prefix(entry.find('%') + 1);
      const auto offset = parse_number<std::int64_t>(entry.substr(0, entry.find(' ')));
      const auto found =
          std::ranges::find(messages, offset, [](const Popped& it) { return it.receipt.pop.queue_offset; });
      if (found == messages.end() || found->attempt > 1) return;  // It is of the next lite topic.
      found->attempt = take_attempt();
    }
  }

 private:
  std::string_view peek() const { return text_.substr(0, text_.find(';')); }

  std::int32_t take_attempt() {
    const std::string_view entry = peek();
    text_.remove_prefix(std::min(entry.size() + 1, text_.size()));
    const std::int32_t count = parse_number<std::int32_t>(entry.substr(entry.rfind(' ') + 1)).value_or(0);
    return std::clamp(count, 0, std::numeric_limits<std::int32_t>::max() - 1) + 1;
  }

  std::string_view text_;
};

}  // namespace

Outcome<void> check_lite_topic(std::string_view name) {
  if (queueing::is_valid_lite_topic(name)) return {};
  return reject(v2::ILLEGAL_LITE_TOPIC, "lite topic {:?}: expected 1 to {} letters, digits, - or _", name.substr(0, 80),
                queueing::kLiteTopicBytesMax);
}

std::int32_t lite_quota_of(const wire::SubscriptionGroupConfig& group) {
  constexpr std::int32_t kDefaultQuota = 2'000;
  return parse_number<std::int32_t>(queueing::attribute_of(group.attributes, queueing::attribute::kLiteQuota))
      .value_or(kDefaultQuota);
}

std::string_view lite_parent_of(const wire::SubscriptionGroupConfig& group) {
  return queueing::attribute_of(group.attributes, queueing::attribute::kLiteParent);
}

Outcome<void> check_lite_parent(const wire::SubscriptionGroupConfig& group, std::string_view name,
                                std::string_view topic) {
  const std::string_view parent = lite_parent_of(group);
  if (parent == topic) return {};
  if (!parent.empty())
    return reject(v2::ILLEGAL_TOPIC, "lite group {} is bound to topic {}, not {}", name, parent, topic);
  return reject(v2::ILLEGAL_CONSUMER_GROUP, "{} is not a lite group: run gantry group create {} --lite-parent {}", name,
                as_shell_word(name), as_shell_word(topic));
}

Outcome<wire::LiteSubscriptionChange> subscription_change_of(const v2::SyncLiteSubscriptionRequest& request) {
  if (!v2::LiteSubscriptionAction_IsValid(request.action()))
    return reject(v2::BAD_REQUEST, "unknown subscription action {}", static_cast<int>(request.action()));
  wire::LiteSubscriptionChange change{.action = v2::LiteSubscriptionAction_Name(request.action()),
                                      .version = request.version()};
  for (const std::string& name : request.lite_topic_set()) {
    if (auto valid = check_lite_topic(name); !valid) return std::unexpected(valid.error());
    change.lite_topics.push_back(name);
  }
  if (request.action() == v2::PARTIAL_ADD) change.offset_option = offset_option_of(request.offset_option());
  if (change.offset_option && change.offset_option->value < 0)
    return reject(v2::BAD_REQUEST, "an offset option cannot be negative");
  return change;
}

wire::Command subscription_request(wire::LiteSubscriptionChange change) {
  wire::Command request = wire::make_request(wire::request_code::kLiteSubscriptionCtl);
  request.fields.add("topic", change.topic);  // For the proxy's routes.
  wire::LiteSubscriptionCtlRequestBody body;
  body.changes.push_back(std::move(change));
  request.body = wire::encode_body(body);
  return request;
}

Outcome<std::vector<Popped>> decode_lite_popped(const wire::Command& response, const std::string& broker,
                                                std::string_view topic) {
  const auto pop_time_ms = parse_number<std::int64_t>(response.fields.get("popTime"));
  const auto invisible_ms = parse_number<std::int64_t>(response.fields.get("invisibleTime"));
  if (!pop_time_ms || !invisible_ms)
    return reject(v2::INTERNAL_SERVER_ERROR, "broker {}: the response lacks popTime or invisibleTime", broker);
  std::vector<Popped> all;
  bool is_foreign = false;
  const auto read = wire::for_each_message(response.body, [&](const wire::MessageView& record) {
    const std::string_view queue = record.property(wire::property::kLightQueues).value_or("");
    const auto offset = parse_number<std::int64_t>(record.property(wire::property::kLightQueueOffsets).value_or(""));
    // Apache's brokers choose by the client ID alone, and another user's consumer can have the same one.
    is_foreign |= !offset || !queueing::is_lite_queue(queue) || queueing::parent_of_lite_queue(queue) != topic;
    Popped& message = all.emplace_back(record);
    message.record.queue_offset = offset.value_or(0);
    message.receipt = {.pop = {.pop_time_ms = *pop_time_ms,
                               .invisible_time_ms = *invisible_ms,
                               .revive_queue_id = wire::kPopOrderReviveQueue,
                               .broker_name = broker,
                               .queue_offset = offset},
                       .commit_log_offset = record.physical_offset,
                       .lite_topic = std::string(queueing::lite_topic_of_queue(queue))};
  });
  if (!read) return reject(v2::INTERNAL_SERVER_ERROR, "broker {}: {}", broker, read.error().message);
  if (is_foreign)
    return reject(v2::FORBIDDEN, "broker {} knows this client ID as a consumer of another topic than {}", broker,
                  topic);
  EarlierDeliveries deliveries(response.fields.get("orderCountInfo"));
  for (auto first = all.begin(); first != all.end();) {
    const auto end = std::find_if(first, all.end(),
                                  [&](const Popped& it) { return it.receipt.lite_topic != first->receipt.lite_topic; });
    deliveries.apply({first, end});
    first = end;
  }
  return all;
}

bool needs_own_dead_letter(const Receipt& receipt) {
  return !receipt.lite_topic.empty() && receipt.pop.queue_offset == 0;
}

wire::Command view_request(const Lease& lease) {
  wire::Command request = wire::make_request(wire::request_code::kViewMessageById);
  request.fields.add("topic", lease.topic);
  request.fields.add("offset", std::to_string(lease.receipt.commit_log_offset));
  request.fields.add("bname", lease.receipt.pop.broker_name);
  return request;
}

Outcome<wire::Command> own_dead_letter_request(const Lease& lease, const wire::Command& viewed) {
  namespace property = wire::property;
  if (viewed.code != wire::response_code::kSuccess) return std::unexpected(failure_of(viewed));
  const auto record = wire::decode_record(viewed.body);
  if (!record || queueing::parent_of_lite_queue(record->topic) != lease.topic ||
      record->property(property::kLiteTopic) != lease.receipt.lite_topic)
    return reject(v2::INVALID_RECEIPT_HANDLE, "the receipt handle is not of a message of this lite topic");
  std::string properties(record->properties);
  for (const auto name : {property::kLightQueues, property::kLightQueueOffsets}) wire::erase_property(properties, name);
  (void)wire::set_property(properties, property::kRetryTopic, lease.topic);  // It is shorter than what was erased.
  // Brokers move a message that has run out of attempts from the retry topic to the dead letters.
  wire::SendMessageRequestHeaderV2 header;
  header.producer_group = lease.group;
  header.topic = queueing::retry_topic(lease.group);
  header.default_topic = wire::kAutoCreateTopic;
  header.default_topic_queue_nums = 1;
  header.sys_flag = record->sys_flag &
                    ~(wire::sys_flag::kTransactionMask | wire::sys_flag::kBornHostV6 | wire::sys_flag::kStoreHostV6);
  header.born_timestamp_ms = record->born_timestamp_ms;
  header.flag = record->flag;
  header.properties = std::move(properties);
  header.reconsume_times = 1;
  header.max_reconsume_times = 0;
  header.broker_name = lease.receipt.pop.broker_name;
  wire::Command request = wire::make_request(wire::request_code::kSendMessageV2, header);
  request.body = record->body;
  return request;
}

}  // namespace gantry::messaging

#include "pull_via_pop/returned_retries.h"

#include <algorithm>
#include <limits>
#include <string>

#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/send.h"
#include "wire/message.h"
#include "wire/pop_receipt.h"

namespace gantry::pull_via_pop {
namespace {

// The topic behind a POP retry topic of either naming scheme.
std::optional<std::string> topic_behind(std::string_view name, std::string_view group) {
  for (const std::string& prefix : {wire::pop_retry_topic_v1("", group), wire::pop_retry_topic_v2("", group)}) {
    if (name.starts_with(prefix)) return std::string(name.substr(prefix.size()));
  }
  return std::nullopt;
}

Result<wire::SendMessageRequestHeader> retry_header_of(const wire::MessageView& message, std::string_view group,
                                                       std::string_view topic) {
  namespace property = wire::property;
  std::string properties(message.properties);
  // The broker would act on these again.
  for (const std::string_view name :
       {property::kPopCk, property::kFirstPopTime, property::kTransactionPrepared, property::kDelayTimeLevel,
        property::kTimerDelaySec, property::kTimerDelayMs, property::kTimerDeliverMs, property::kCrc32})
    wire::erase_property(properties, name);
  if (auto set = wire::set_property(properties, property::kRetryTopic, topic); !set)
    return std::unexpected(set.error());

  wire::SendMessageRequestHeader header;
  header.producer_group = "CLIENT_INNER_PRODUCER";
  header.topic = queueing::retry_topic(group);
  header.default_topic = wire::kAutoCreateTopic;
  header.default_topic_queue_nums = 1;
  header.sys_flag = message.sys_flag &
                    ~(wire::sys_flag::kTransactionMask | wire::sys_flag::kBornHostV6 | wire::sys_flag::kStoreHostV6);
  header.born_timestamp_ms = message.born_timestamp_ms;
  header.flag = message.flag;
  header.properties = std::move(properties);
  header.reconsume_times = message.reconsume_times;
  header.max_reconsume_times = std::numeric_limits<std::int32_t>::max();  // The consumer applies its own limit.
  return header;
}

wire::Command send_request_of(const wire::SendMessageRequestHeader& header, const wire::MessageView& message) {
  wire::Command request = wire::make_request(wire::request_code::kSendMessage, header);
  request.body = message.body;
  return request;
}

}  // namespace

Result<std::deque<wire::Command>> returned_retries(std::string_view records, std::string_view group,
                                                   std::string_view topic) {
  std::deque<wire::Command> requests;
  Result<wire::SendMessageRequestHeader> last;
  const auto read = wire::for_each_message(records, [&](const wire::MessageView& message) {
    // A broker marks every message that it moves to a POP retry topic. One without the mark was sent back by a consumer.
    if (message.property(wire::property::kRetryTopic) && !message.property(wire::property::kFirstPopTime)) return true;
    last = retry_header_of(message, group, topic);
    if (last) requests.push_back(send_request_of(*last, message));
    return last.has_value();
  });
  if (!read) return std::unexpected(read.error());
  if (!last) return std::unexpected(last.error());
  return requests;
}

std::optional<wire::Command> corrected_send_back(std::string_view record,
                                                 const wire::ConsumerSendMsgBackRequestHeader& send_back) {
  constexpr std::int32_t kFirstDelayLevel = 3, kAttemptsMax = 1'000'000'000;
  const auto message = wire::decode_record(record, wire::CheckCrc::yes);
  if (!message || !message->property(wire::property::kFirstPopTime)) return std::nullopt;
  const auto topic = topic_behind(message->topic, send_back.group);
  if (!topic) return std::nullopt;
  auto header = retry_header_of(*message, send_back.group, *topic);
  if (!header) return std::nullopt;

  const std::int32_t attempts = std::clamp(message->reconsume_times, 0, kAttemptsMax);
  header->reconsume_times = attempts + 1;
  header->max_reconsume_times = send_back.delay_level < 0 ? std::optional(0) : send_back.max_reconsume_times;
  const std::int32_t level = send_back.delay_level > 0 ? send_back.delay_level : kFirstDelayLevel + attempts;
  auto set = wire::set_property(*header->properties, wire::property::kDelayTimeLevel, std::to_string(level));
  if (set && send_back.origin_msg_id && !message->property(wire::property::kOriginMessageId))
    set = wire::set_property(*header->properties, wire::property::kOriginMessageId, *send_back.origin_msg_id);
  if (!set) return std::nullopt;
  return send_request_of(*header, *message);
}

void correct_origin(std::string& properties, std::string_view group) {
  const auto topic = topic_behind(wire::find_property(properties, wire::property::kRetryTopic).value_or(""), group);
  if (topic) (void)wire::set_property(properties, wire::property::kRetryTopic, *topic);  // It only gets shorter.
}

void correct_origins(std::string& records, std::string_view group) {
  if (!records.contains(wire::property::kFirstPopTime)) return;
  std::string corrected;
  Result<void> encoded;
  const auto read = wire::for_each_message(records, [&](wire::MessageView message) {
    std::string properties(message.properties);
    correct_origin(properties, group);
    message.properties = properties;
    encoded = wire::encode_record(message, corrected);
    return encoded.has_value();
  });
  if (read && encoded) records = std::move(corrected);
}

}  // namespace gantry::pull_via_pop

#include "pull_via_pop/returned_retries.h"

#include <limits>
#include <string>

#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/send.h"
#include "wire/message.h"
#include "wire/pop_receipt.h"

namespace gantry::pull_via_pop {
namespace {

Result<wire::Command> send_request_of(const wire::MessageView& message, std::string_view group,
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
  header.sys_flag = message.sys_flag & ~wire::sys_flag::kTransactionMask;
  header.born_timestamp_ms = message.born_timestamp_ms;
  header.flag = message.flag;
  header.properties = std::move(properties);
  header.reconsume_times = message.reconsume_times;
  header.max_reconsume_times = std::numeric_limits<std::int32_t>::max();  // The consumer applies its own limit.
  wire::Command request = wire::make_request(wire::request_code::kSendMessage, header);
  request.body = message.body;
  return request;
}

}  // namespace

Result<std::deque<wire::Command>> returned_retries(std::string_view records, std::string_view group,
                                                   std::string_view topic) {
  std::deque<wire::Command> requests;
  Result<wire::Command> last;
  const auto read = wire::for_each_message(records, [&](const wire::MessageView& message) {
    // A broker marks every message that it moves to a POP retry topic. One without the mark was sent back by a consumer.
    if (message.property(wire::property::kRetryTopic) && !message.property(wire::property::kFirstPopTime)) return true;
    last = send_request_of(message, group, topic);
    if (last) requests.push_back(std::move(*last));
    return last.has_value();
  });
  if (!read) return std::unexpected(read.error());
  if (!last) return std::unexpected(last.error());
  return requests;
}

}  // namespace gantry::pull_via_pop

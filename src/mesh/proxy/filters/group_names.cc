#include "proxy/filters/group_names.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <iterator>
#include <span>
#include <utility>

#include "proxy/filters/answer_change.h"
#include "proxy/protocol/request_table.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/fastjson.h"
#include "wire/message.h"
#include "wire/signature.h"

namespace gantry::proxy {

namespace json = boost::json;
namespace code = wire::request_code;

namespace {

// Where a request says its group: in this field, and its body is JSON that does.
struct Place {
  std::int32_t code;
  std::string_view field;
  bool in_body = false;
};

constexpr Place kOfClients[] = {
    {code::kHeartBeat, {}, true},
    {code::kUnregisterClient, "consumerGroup"},
    {code::kGetConsumerListByGroup, "consumerGroup"},
    {code::kQueryConsumerOffset, "consumerGroup"},
    {code::kUpdateConsumerOffset, "consumerGroup"},
    {code::kPullMessage, "consumerGroup"},
    {code::kLitePullMessage, "consumerGroup"},
    {code::kConsumerSendMsgBack, "group"},
    {code::kLockBatchMq, {}, true},
    {code::kUnlockBatchMq, {}, true},
    {code::kQueryAssignment, {}, true},
    {code::kPopMessage, "consumerGroup"},
    {kPopLiteMessage, "consumerGroup"},
    {code::kLiteSubscriptionCtl, {}, true},
    {code::kPeekMessage, "consumerGroup"},
    {code::kAckMessage, "consumerGroup"},
    {code::kBatchAckMessage, {}, true},
    {code::kChangeMessageInvisibletime, "consumerGroup"},
    {code::kNotification, "consumerGroup"},
    {code::kPollingInfo, "consumerGroup"},
    {code::kGetConsumerRunningInfo, "consumerGroup"},
};

constexpr Place kOfBrokers[] = {
    {code::kNotifyConsumerIdsChanged, "consumerGroup"}, {code::kResetConsumerClientOffset, "group"},
    {code::kGetConsumerStatusFromClient, "group"},      {code::kGetConsumerRunningInfo, "consumerGroup"},
    {code::kConsumeMessageDirectly, "consumerGroup"},
};

// What bodies call a group, and a topic. "c" and "t": BatchAck.
constexpr std::string_view kGroupKeys[] = {"groupName", "consumerGroup", "group", "c"};
constexpr std::string_view kTopicKeys[] = {"topic", "t"};

bool is_one_of(std::string_view name, std::span<const std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

using Rename = GroupNames::Rename;

// Of a topic that belongs to a group: what it receives again, and its dead letters. asking: the group that names the topic, if that is known; it may
// mean what POP receives again, %RETRY%GROUP_TOPIC or %RETRY%GROUP+TOPIC.
Rename of_topic(const Rename& group, std::string_view asking = {}) {
  return [&group, asking](std::string_view topic) -> std::optional<std::string> {
    for (const std::string_view prefix : {queueing::kRetryPrefix, queueing::kDeadLetterPrefix}) {
      if (!topic.starts_with(prefix)) continue;
      const std::string_view whose = topic.substr(prefix.size());
      if (const auto name = group(whose)) return std::string(prefix) + *name;
      const bool is_of_pop = !asking.empty() && whose.starts_with(asking) && whose.size() > asking.size() &&
                             (whose[asking.size()] == '_' || whose[asking.size()] == '+');
      const auto name = is_of_pop ? group(asking) : std::nullopt;
      if (name) return std::string(prefix).append(*name).append(whose.substr(asking.size()));
    }
    return std::nullopt;
  };
}

bool rename_field(wire::Fields& fields, std::string_view name, const Rename& rename) {
  const auto value = name.empty() ? std::nullopt : fields.find(name);
  const auto other = value ? rename(*value) : std::nullopt;
  if (other) fields.set(name, *other);
  return other.has_value();
}

// In all objects of the body, however deep: wire::parse_fastjson bounds that.
bool rename_in(json::value& value, const Rename& group, const Rename& topic) {
  bool changed = false;
  if (auto* list = value.if_array()) {
    for (json::value& element : *list) changed |= rename_in(element, group, topic);
  } else if (auto* object = value.if_object()) {
    for (auto& [key, member] : *object) {
      if (std::string_view(key) == "producerDataSet")
        continue;  // a producer's group is another thing, if of the same name
      const auto* text = member.if_string();
      if (text == nullptr) {
        changed |= rename_in(member, group, topic);
        continue;
      }
      std::optional<std::string> other;
      if (is_one_of(key, kGroupKeys)) other = group(*text);
      if (is_one_of(key, kTopicKeys)) other = topic(*text);
      if (other) member = *other;
      changed |= other.has_value();
    }
  }
  return changed;
}

Result<bool> rename_body(std::string& body, const Rename& group) {
  auto value = wire::parse_fastjson(body);
  if (!value) return std::unexpected(value.error());
  const bool changed = rename_in(*value, group, of_topic(group));
  if (changed) body = json::serialize(*value);
  return changed;
}

// A client gives an application messages of its group's retry topic by the topic where they were first, and others as they are.
Result<void> change_topic(std::string& messages, const std::string& topic) {
  std::string out;
  out.reserve(messages.size());
  Result<void> written;
  const auto read = wire::for_each_message(messages, [&](wire::MessageView message) {
    message.topic = topic;
    written = wire::encode_record(message, out);
    return written.has_value();
  });
  if (!read) return std::unexpected(read.error());
  if (written) messages = std::move(out);
  return written;
}

const Place* find(std::span<const Place> places, std::int32_t code) {
  const auto found = std::ranges::find(places, code, &Place::code);
  return found == places.end() ? nullptr : &*found;
}

}  // namespace

Result<void> GroupNames::to_brokers(remoting::Request& request) const {
  if (by_client_.empty()) return {};
  wire::Command& command = request.command;
  const Rename rename = [this](std::string_view group) -> std::optional<std::string> {
    const auto found = by_client_.find(group);
    return found == by_client_.end() ? std::nullopt : std::optional(found->second);
  };
  const Place* place = find(kOfClients, command.code);
  const std::string group(place == nullptr ? std::string_view() : command.fields.get(place->field));
  const std::string_view topic_field = kind_of(command.code).topic_field;
  const std::string topic(command.fields.get(topic_field));
  const bool has_other_topic = rename_field(command.fields, topic_field, of_topic(rename, group));
  bool is_changed = has_other_topic;
  if (place != nullptr) {
    is_changed |= rename_field(command.fields, place->field, rename);
    if (place->in_body) {
      const auto changed = rename_body(command.body, rename);
      if (!changed) return std::unexpected(changed.error());
      is_changed |= *changed;
    }
  }
  if (!is_changed) return {};
  if (command.fields.find(wire::kSignatureField))
    return fail(Errc::permission_denied,
                "the proxy gives this consumer group another name, and cannot in a request that is signed (ACL): give "
                "the application the other name itself");

  switch (command.code) {
    case code::kPullMessage:
    case code::kLitePullMessage:
      if (has_other_topic)
        change_answer(request, [topic](wire::Command& answer) { return change_topic(answer.body, topic); });
      break;
    case code::kLockBatchMq:
    case code::kQueryAssignment:
      change_answer(request, [back = to_clients()](wire::Command& answer) -> Result<void> {
        const auto changed = rename_body(answer.body, back);
        return changed ? Result<void>() : std::unexpected(changed.error());
      });
      break;
    default: break;
  }
  return {};
}

void GroupNames::rename_group_field(wire::Fields& fields, std::string_view name) const {
  if (const auto found = by_client_.find(fields.get(name)); found != by_client_.end()) fields.set(name, found->second);
}

void GroupNames::to_client(wire::Command& request) const {
  if (const Place* place = find(kOfBrokers, request.code)) rename_field(request.fields, place->field, to_clients());
}

GroupNames::Rename GroupNames::to_clients() const {
  return [this](std::string_view group) -> std::optional<std::string> {
    const auto found =
        std::ranges::find(by_client_, group, [](const auto& entry) -> std::string_view { return entry.second; });
    return found == by_client_.end() ? std::nullopt : std::optional(found->first);
  };
}

}  // namespace gantry::proxy

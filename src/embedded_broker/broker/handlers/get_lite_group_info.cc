// GET_LITE_GROUP_INFO (200078): the lag of a lite group. Rule: LiteManagerProcessor.getLiteGroupInfo.
#include <algorithm>

#include "base/parse_number.h"
#include "broker/groups.h"
#include "broker/handlers/handlers.h"
#include "broker/lite_topics.h"
#include "queueing/lite_topics.h"

namespace gantry::broker {

void handle_get_lite_group_info(BrokerContext& broker, remoting::Request request) {
  namespace code = wire::response_code;
  constexpr std::size_t kTopMax = 10'000;
  const wire::Fields& fields = request.command.fields;
  const auto* group = broker.groups.find(fields.get("group"));
  if (group == nullptr) return request.reply.send(code::kSubscriptionGroupNotExist, "the group does not exist");
  const std::string parent(queueing::attribute_of(group->attributes, queueing::attribute::kLiteParent));
  if (parent.empty())
    return request.reply.send(code::kInvalidParameter, fmt::format("{} is not a lite group", group->group_name));
  if (!fields.get(wire::kLiteTopicField).empty())
    return request.reply.send(code::kRequestCodeNotSupported, "this broker reports only the lag of the whole group");
  const std::size_t top = std::min(parse_number<std::size_t>(fields.get("topK")).value_or(0), kTopMax);
  const bool covers_all = group->attributes.contains(queueing::attribute::kLiteWildcard);
  send_body(request.reply, wire::encode_body(broker.lite.lag_of(group->group_name, parent, covers_all, top)));
}

}  // namespace gantry::broker

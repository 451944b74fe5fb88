#include "backlog/group_profile.h"

#include <algorithm>

#include "queueing/grpc_members.h"

namespace gantry::lag {

GroupProfile profile_of(const wire::ConsumerConnection& consumers, const std::string& topic) {
  GroupProfile profile;
  profile.connected = !consumers.connection_set.empty();
  profile.pop = consumers.consume_type == wire::kConsumePop;
  profile.broadcasting = consumers.message_model == wire::kBroadcasting;
  const auto found = consumers.subscription_table.find(topic);
  if (found != consumers.subscription_table.end()) profile.filter = filter_of(found->second);
  return profile;
}

bool has_grpc_members(const wire::ConsumerConnection& consumers) {
  if (queueing::subscribes_to_retries(consumers)) return false;
  if (consumers.consume_type == wire::kConsumePassively && !consumers.subscription_table.empty())
    return consumers.message_model != wire::kBroadcasting;
  return std::ranges::any_of(consumers.connection_set,
                             [&](const wire::Connection& one) { return queueing::is_grpc_member(consumers, one); });
}

MessageFilter filter_of(const wire::SubscriptionData& subscription) {
  if (subscription.class_filter_mode) return {};
  if (subscription.expression_type == wire::kExpressionSql92)
    return {MessageFilter::Type::sql, subscription.sub_string};
  return tag_filter(subscription.sub_string).value_or(MessageFilter{});
}

}  // namespace gantry::lag

#include "messaging_server/guarded_calls.h"

#include <utility>

#include "messaging/authentication.h"
#include "wire/codes.h"
#include "wire/lite.h"

namespace gantry::messaging_server {
namespace {

using UseKind = Use::Kind;

CallResources of_consumer(std::int32_t code, const v2::Resource& group, const v2::Resource& topic) {
  return {code, {{UseKind::join, &group}, {UseKind::consume, &topic}}};
}

Outcome<void> outcome_of_guard(Result<void> decided) {
  if (decided) return {};
  v2::Code code = v2::FORBIDDEN;
  if (decided.error().code == Errc::unauthenticated) code = v2::UNAUTHORIZED;
  if (decided.error().code == Errc::unavailable) code = v2::INTERNAL_SERVER_ERROR;  // Clients retry it.
  return std::unexpected(Failure{code, std::move(decided.error().message)});
}

}  // namespace

std::string_view CallResources::topic() const {
  for (const auto& [kind, resource] : resources) {
    if (kind != UseKind::join) return resource->name();
  }
  return {};
}

CallResources resources_of(const v2::QueryRouteRequest& request) {
  return {wire::request_code::kGetRouteinfoByTopic, {{UseKind::route, &request.topic()}}};
}

CallResources resources_of(const v2::QueryAssignmentRequest& request) {
  return of_consumer(wire::request_code::kQueryAssignment, request.group(), request.topic());
}

CallResources resources_of(const v2::HeartbeatRequest& request) {
  CallResources named{wire::request_code::kHeartBeat};
  if (request.client_type() != v2::PRODUCER && request.client_type() != v2::CLIENT_TYPE_UNSPECIFIED)
    named.resources.emplace_back(UseKind::join, &request.group());
  return named;
}

CallResources resources_of(const v2::NotifyClientTerminationRequest& request) {
  CallResources named{wire::request_code::kUnregisterClient};
  if (!request.group().name().empty()) named.resources.emplace_back(UseKind::join, &request.group());
  return named;
}

CallResources resources_of(const v2::TelemetryCommand& command) {
  CallResources named{wire::request_code::kHeartBeat};
  const v2::Settings& settings = command.settings();
  for (const v2::Resource& topic : settings.publishing().topics())
    named.resources.emplace_back(UseKind::publish, &topic);
  if (settings.has_subscription()) named.resources.emplace_back(UseKind::join, &settings.subscription().group());
  for (const v2::SubscriptionEntry& entry : settings.subscription().subscriptions())
    named.resources.emplace_back(UseKind::consume, &entry.topic());
  return named;
}

// The handler rejects a batch with several topics.
CallResources resources_of(const v2::SendMessageRequest& request) {
  CallResources named{wire::request_code::kSendMessageV2};
  if (!request.messages().empty()) named.resources.emplace_back(UseKind::publish, &request.messages(0).topic());
  return named;
}

CallResources resources_of(const v2::EndTransactionRequest& request) {
  return {wire::request_code::kEndTransaction, {{UseKind::publish, &request.topic()}}};
}

CallResources resources_of(const v2::RecallMessageRequest& request) {
  return {wire::request_code::kRecallMessage, {{UseKind::publish, &request.topic()}}};
}

CallResources resources_of(const v2::ReceiveMessageRequest& request) {
  return of_consumer(wire::request_code::kPopMessage, request.group(), request.message_queue().topic());
}

// Apache's proxy checks nothing if the request has no lite topics.
CallResources resources_of(const v2::SyncLiteSubscriptionRequest& request) {
  return of_consumer(wire::request_code::kLiteSubscriptionCtl, request.group(), request.topic());
}

CallResources resources_of(const v2::AckMessageRequest& request) {
  return of_consumer(wire::request_code::kAckMessage, request.group(), request.topic());
}

// Apache's proxy checks only the group, although the broker redelivers whatever message the handle points to.
CallResources resources_of(const v2::ChangeInvisibleDurationRequest& request) {
  return of_consumer(wire::request_code::kChangeMessageInvisibletime, request.group(), request.topic());
}

CallResources resources_of(const v2::ForwardMessageToDeadLetterQueueRequest& request) {
  return of_consumer(wire::request_code::kConsumerSendMsgBack, request.group(), request.topic());
}

std::string_view GuardedCalls::user_of(const rpc::Call& call) const {
  const std::string_view authorization = rpc::find_metadata(call.metadata(), "authorization").value_or("");
  return guard_.user_of(call.peer(), messaging::access_key_of(authorization));
}

bool GuardedCalls::is_signed_with(const rpc::Call& call, const std::string& secret) {
  const std::string_view authorization = rpc::find_metadata(call.metadata(), "authorization").value_or("");
  const std::string_view date = rpc::find_metadata(call.metadata(), "x-mq-date-time").value_or("");
  const auto last = verified_.find(call.peer().connection);
  if (last != verified_.end() && last->second.authorization == authorization && last->second.date == date &&
      last->second.secret == secret)
    return true;
  if (!messaging::authenticate(authorization, date, {{std::string(user_of(call)), secret}})) return false;
  verified_[call.peer().connection] = {std::string(authorization), std::string(date), secret};
  return true;
}

Outcome<void> GuardedCalls::authenticate(const rpc::Call& call, const GuardedCall& facts) {
  return outcome_of_guard(
      guard_.authenticate(facts, [this, &call](const std::string& secret) { return is_signed_with(call, secret); }));
}

Outcome<void> GuardedCalls::authorize(Client& client, const GuardedCall& facts, const CallResources& named) {
  std::vector<Use> uses;
  uses.reserve(named.resources.size());
  for (const auto& [kind, resource] : named.resources) {
    auto name = kind == UseKind::join ? client.group_name(*resource) : client.topic_name(*resource);
    uses.emplace_back(kind, name ? std::move(*name) : std::string(resource->name()));
  }
  return outcome_of_guard(guard_.authorize(facts, uses, client.peer->id(), client.peer->signer));
}

}  // namespace gantry::messaging_server

// A producer's calls: sends, transactions and recall.
#include <utility>

#include "base/shell_word.h"
#include "messaging/publication.h"
#include "messaging/strict_limits.h"
#include "messaging_server/handlers.h"
#include "net/clock.h"
#include "wire/codes.h"
#include "wire/headers/admin.h"
#include "wire/headers/send.h"

namespace gantry::messaging_server {
namespace {

using messaging::Publication;

Outcome<messaging::QueueChoice> choose_queue(Client& client, const Publication& publication,
                                             const messaging::TopicRoute& route) {
  if (!messaging::accepts(route, publication.type))
    return reject(v2::MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
                  "TopicMessageType validate failed: topic {0} has the type {1}, and this message is {2}; see gantry "
                  "topic update {3} --type {2}",
                  publication.topic, v2::MessageType_Name(route.type), v2::MessageType_Name(publication.type),
                  as_shell_word(publication.topic));
  if (!client.failed_broker.empty() && Clock::now() >= client.failed_until) client.failed_broker.clear();
  const std::string& key = publication.type == v2::LITE ? publication.lite_topic : publication.message_group;
  auto queue = key.empty() ? messaging::queue_by_turn(route, client.turn++, client.failed_broker)
                           : messaging::queue_of_message_group(route, key);
  if (!queue) return reject(v2::FORBIDDEN, "topic {} has no writable queue", publication.topic);
  return std::move(*queue);
}

// The client retries by itself, but cannot choose another broker.
void note_failed_send(Client& client, const std::string& topic, const std::string& broker, v2::Code code) {
  constexpr std::chrono::seconds kAvoidFor{5};
  if (code < v2::FORBIDDEN || code == v2::MESSAGE_BODY_EMPTY) return;  // The message is at fault.
  client.failed_broker = broker;
  client.failed_until = Clock::now() + kAvoidFor;
  if (code != v2::TOO_MANY_REQUESTS) client.metadata->expire_route(topic);
}

void publish(const ClientPtr& client, const CallPtr& call, Publication publication,
             const messaging::TopicRoute& route) {
  // The client may have retried meanwhile, and this copy would be stored behind its next message.
  if (!call->is_open()) return;
  auto queue = choose_queue(*client, publication, route);
  if (!queue) return respond(*call, queue.error());
  if (publication.type == v2::TRANSACTION) client->registration.add_producer(publication.topic);
  wire::Command request = messaging::take_send_request(publication, *queue);
  client->peer->call(std::move(request), [client, call, publication = std::move(publication),
                                          broker = std::move(queue->broker)](wire::Command&& response) {
    const auto result = messaging::send_response(publication, broker, response);
    if (result) return respond(*call, *result);
    note_failed_send(*client, publication.topic, broker, result.error().code);
    respond(*call, result.error());
  });
}

}  // namespace

Outcome<void> send_message(const ClientPtr& client, const CallPtr& call, v2::SendMessageRequest& request) {
  if (request.messages().empty()) return reject(v2::BAD_REQUEST, "the request has no message");
  const auto topic = client->topic_name(request.messages(0).topic());
  if (!topic) return std::unexpected(topic.error());
  if (client->peer->context().config.is_strict) {
    for (const v2::Message& message : request.messages()) {
      if (auto valid = messaging::check_strictly(message, net::unix_now_ms()); !valid) return valid;
    }
  }
  auto publication =
      messaging::publication_of(request, *topic, client->peer->context().config.body_bytes_max, net::unix_now_ms());
  if (!publication) return std::unexpected(publication.error());
  const std::size_t bytes = publication->body.size() + publication->properties.size();  // While it waits for the route.
  if (!client->peer->memory().take(bytes)) return reject(v2::TOO_MANY_REQUESTS, "too many messages are in flight");
  if (const Context& context = client->peer->context(); context.memory.used() > context.congested_bytes)
    call->keep_room();
  client->metadata->route(
      *topic, Freshness::cached,
      [client, call, bytes, publication = std::move(*publication)](const Metadata::Route& route) mutable {
        client->peer->memory().give_back(bytes);
        if (!route) return respond(*call, route.error());
        publish(client, call, std::move(publication), **route);
      });
  return {};
}

Outcome<void> end_transaction(const ClientPtr& client, const CallPtr& call, v2::EndTransactionRequest& request) {
  const auto topic = client->topic_name(request.topic());
  if (!topic) return std::unexpected(topic.error());
  const auto id = messaging::decode_transaction_id(request.transaction_id());
  if (!id) return std::unexpected(id.error());
  std::int32_t resolution = 0;  // Unknown: the broker asks again.
  if (request.resolution() == v2::COMMIT) resolution = wire::sys_flag::kTransactionCommit;
  if (request.resolution() == v2::ROLLBACK) resolution = wire::sys_flag::kTransactionRollback;
  if (resolution == 0) {
    respond_with_status(*call, {});
    return {};
  }
  wire::Command command = wire::make_request(
      wire::request_code::kEndTransaction,
      wire::EndTransactionRequestHeader{.topic = *topic,
                                        .producer_group = *topic,
                                        .tran_state_table_offset = id->queue_offset,
                                        .commit_log_offset = id->commit_log_offset,
                                        .commit_or_rollback = resolution,
                                        .from_transaction_check = request.source() == v2::SOURCE_SERVER_CHECK,
                                        .msg_id = request.message_id(),
                                        .transaction_id = request.message_id()});
  if (!id->broker.empty()) command.fields.add("bname", id->broker);
  client->peer->call(std::move(command), [call](wire::Command&& response) {
    if (response.code == wire::response_code::kSuccess) return respond_with_status(*call, {});
    Failure failure = messaging::failure_of(response);
    // Brokers have no code of their own for an unknown half message.
    if (response.remark.contains("prepared transaction") || response.remark.contains(" wrong"))
      failure.code = v2::INVALID_TRANSACTION_ID;
    respond(*call, failure);
  });
  return {};
}

Outcome<void> recall_message(const ClientPtr& client, const CallPtr& call, v2::RecallMessageRequest& request) {
  const auto topic = client->topic_name(request.topic());
  if (!topic) return std::unexpected(topic.error());
  const auto broker = messaging::broker_of_recall_handle(request.recall_handle());
  if (!broker) return std::unexpected(broker.error());
  wire::Command command = wire::make_request(wire::request_code::kRecallMessage);
  command.fields.add("producerGroup", *topic);
  command.fields.add("topic", *topic);
  command.fields.add("recallHandle", request.recall_handle());
  command.fields.add("bname", *broker);
  client->peer->call(std::move(command), [call](wire::Command&& response) {
    if (response.code != wire::response_code::kSuccess) return respond(*call, messaging::failure_of(response));
    v2::RecallMessageResponse result;
    messaging::set_ok(*result.mutable_status());
    result.set_message_id(std::string(response.fields.get("msgId")));
    respond(*call, result);
  });
  return {};
}

// A check that cannot be delivered is dropped. The broker repeats it.
void check_transaction(const Client& client, const wire::Command& check) {
  const CallPtr stream = client.telemetry.lock();
  const auto header = wire::decode_header<wire::CheckTransactionStateRequestHeader>(check.fields);
  const auto record = wire::decode_record(check.body);
  if (!stream || !stream->is_writable() || !header || !record) return;
  v2::TelemetryCommand command;
  v2::RecoverOrphanedTransactionCommand& recover = *command.mutable_recover_orphaned_transaction_command();
  if (!messaging::convert_record(*record, *recover.mutable_message())) return;
  std::string_view topic = record->property(wire::property::kRealTopic).value_or(record->topic);
  const std::string& name_space = client.peer->identity().name_space;
  if (client.peer->context().config.maps_namespaces && !name_space.empty() && topic.starts_with(name_space + '%'))
    topic.remove_prefix(name_space.size() + 1);
  recover.mutable_message()->mutable_topic()->set_name(std::string(topic));
  recover.mutable_message()->mutable_topic()->set_resource_namespace(name_space);
  recover.set_transaction_id(messaging::encode_transaction_id(
      {header->tran_state_table_offset, header->commit_log_offset, std::string(check.fields.get("bname"))}));
  stream->send(command.SerializeAsString());
}

}  // namespace gantry::messaging_server

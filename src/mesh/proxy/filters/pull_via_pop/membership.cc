// Follows a converted consumer's membership: its identity, heartbeats, member list, queue locks and departure.
#include "proxy/filters/pull_via_pop/group_brokers.h"
#include "proxy/filters/pull_via_pop/pull_via_pop.h"
#include "proxy/filters/withheld_errors.h"
#include "proxy/protocol/responses.h"
#include "proxy/upstream/upstream_session.h"
#include "wire/bodies/queue_lock.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

// The member whose request needs what only a heartbeat would tell. Without that, a Go consumer would get no messages
// and drop its queues, an orderly consumer would lose its locks, and one that was moved before its first pull would
// pull beside the converted ones.
PullViaPopFilter::Member* PullViaPopFilter::member_to_identify(const wire::Command& request) {
  if (request.code == code::kLockBatchMq) {
    const auto lock = wire::decode_body<wire::LockBatchRequestBody>(request.body);
    return lock ? find_member(lock->consumer_group) : nullptr;
  }
  const bool needs_identity = request.code == code::kGetConsumerListByGroup || is_pull(request);
  return needs_identity ? find_member(request.fields.get("consumerGroup")) : nullptr;
}

bool PullViaPopFilter::waits_for_identity(ActiveRequest& request) {
  Member* member = member_to_identify(request.command);
  if (member == nullptr || member->was_identified) return false;
  if (!member->starts->empty() && is_java_lite_pull(request.command)) return false;  // A report could block it.
  auto signer = signer_for(environment_.config, request.command);
  if (!signer || member->unidentified.size() >= pull_via_pop::Consumer::kQueuesMax) return false;
  const auto busy = request.session->keep_busy();
  member->unidentified.push_back(context_.take(request));
  if (member->unidentified.size() > 1) return true;
  identify_client(context_, {client_group_of(*member), member->group}, std::move(*signer),
                  [self = shared_from_this(), member, busy](ReconnectedClient client) {
                    self->on_identified(*member, std::move(client));
                  });
  return true;
}

void PullViaPopFilter::on_identified(Member& member, ReconnectedClient client) {
  member.was_identified = true;
  member.can_adopt = client.can_adopt;
  if (client.is_converted) member.was_converted = true;
  member.has_reconnected = (client.is_converted || client.can_adopt) && !member.has_left;
  if (client_id_.empty()) client_id_ = std::move(client.client_id);
  if (member.driver) member.driver->use_client_id(client_id_);
  for (ActiveRequest& request : std::exchange(member.unidentified, {})) replay(request);
}

void PullViaPopFilter::on_heartbeat(const ActiveRequest& request) {
  auto heartbeat = read_heartbeat(request.command.body);
  if (!heartbeat) return;
  if (request.is_on_broker_port) port_broker_ = request.broker_name();
  has_heartbeat_ = true;
  client_id_ = std::move(heartbeat->client_id);
  for (wire::ConsumerData& data : heartbeat->consumer_data_set) {
    Member* member = find_or_add(data.group_name);
    if (member == nullptr) continue;
    member->mode->on_heartbeat(request.command, data);
    if (!heartbeat->without_sub) {
      member->facts.is_pull = data.consume_type == wire::kConsumeActively;
      member->has_no_subscription = member->facts.is_pull && data.subscription_data_set.empty();
    }
    if (member->has_left) member->close_driver();
    if (member->driver) member->driver->on_heartbeat(client_id_, data);
    if (!member->heartbeat || !heartbeat->without_sub) member->heartbeat = std::move(data);
    member->has_left = false;
  }
}

void PullViaPopFilter::on_unregister(const wire::Command& request) {
  const auto found = members_.find(request.fields.get("consumerGroup"));
  if (found == members_.end() || found->second.has_left) return;
  Member& member = found->second;
  leave(member);
  if (!member.driver || !member.driver->holds_messages()) return member.close_driver();
  // A Java client sends its last commits from another thread, so UNREGISTER_CLIENT can overtake them.
  constexpr std::chrono::seconds kLastCommitsWait{1};
  member.driver->stop_delivering();
  environment_.scope.after(kLastCommitsWait, [self = shared_from_this(), &member, left = std::weak_ptr(member.driver)] {
    if (member.driver == left.lock()) member.close_driver();
  });
}

void PullViaPopFilter::leave(Member& member) {
  member.heartbeat.reset();
  member.locks_queues = member.has_reconnected = false;
  member.has_left = true;
  // The application may start another kind of consumer in its place.
  member.is_examined = member.is_admitted = member.was_converted = member.was_pulling = false;
  member.facts = {};
  member.shared_facts.reset();
  member.objection.reset();
}

FilterStatus PullViaPopFilter::on_member_list(ActiveRequest& request) {
  const Member* member = find_member(request.command.fields.get("consumerGroup"));
  if (member == nullptr) return FilterStatus::next;
  // After an error, the Go client drops its queues, and with them the receipts of its orderly messages.
  if (member->may_be_orderly) withhold_errors_from_go(environment_.scope, request);
  remoting::Reply reply = context_.take(request).reply;
  if (member->heartbeat || (member->is_converted() && !client_id_.empty())) {
    respond_with_body(reply, wire::encode_body(wire::GetConsumerListByGroupResponseBody{{client_id_}}));
  } else {
    reply.send(rc::kSystemError, fmt::format("group {} is served by POP; send a heartbeat first", member->group));
  }
  return FilterStatus::stop;
}

// Orderly POP does the locking, so every lock is granted. The request still goes to the broker, which dead-letters
// an orderly consumer's failed messages only while the group holds a lock.
void PullViaPopFilter::on_lock(ActiveRequest& request) {
  auto lock = wire::decode_body<wire::LockBatchRequestBody>(request.command.body);
  Member* member = lock ? find_member(lock->consumer_group) : nullptr;
  if (member == nullptr || !member->is_converted()) return;
  member->locks_queues = true;
  if (member->driver) {
    for (const wire::MessageQueue& queue : lock->mq_set) member->driver->on_lock(queue, true);
  }
  on_response(request, [granted = wire::LockBatchResponseBody{std::move(lock->mq_set)}](wire::Command& response) {
    if (response.code == rc::kSuccess) response.body = wire::encode_body(granted);
  });
}

void PullViaPopFilter::on_unlock(const wire::Command& request) {
  const auto unlock = wire::decode_body<wire::UnlockBatchRequestBody>(request.body);
  const Member* member = unlock ? find_member(unlock->consumer_group) : nullptr;
  if (member == nullptr || !member->driver) return;
  for (const wire::MessageQueue& queue : unlock->mq_set) member->driver->on_lock(queue, false);
}

}  // namespace gantry::proxy

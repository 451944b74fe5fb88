// The methods of MessagingService. A handler either returns a failure, or responds to the call, now or later.
#pragma once

#include "messaging_server/client.h"

namespace gantry::messaging_server {

// session.cc
Outcome<void> query_route(const ClientPtr& client, const CallPtr& call, v2::QueryRouteRequest& request);
Outcome<void> query_assignment(const ClientPtr& client, const CallPtr& call, v2::QueryAssignmentRequest& request);
Outcome<void> heartbeat(const ClientPtr& client, const CallPtr& call, v2::HeartbeatRequest& request);
Outcome<void> terminate_client(const ClientPtr& client, const CallPtr& call,
                               v2::NotifyClientTerminationRequest& request);
Outcome<void> on_telemetry(const ClientPtr& client, const CallPtr& call, v2::TelemetryCommand& command);
void fail_telemetry(rpc::Call& call, const Failure& failure);

// produce.cc
Outcome<void> send_message(const ClientPtr& client, const CallPtr& call, v2::SendMessageRequest& request);
Outcome<void> end_transaction(const ClientPtr& client, const CallPtr& call, v2::EndTransactionRequest& request);
Outcome<void> recall_message(const ClientPtr& client, const CallPtr& call, v2::RecallMessageRequest& request);
void check_transaction(const Client& client, const wire::Command& check);

// receive.cc
Outcome<void> receive_message(const ClientPtr& client, const CallPtr& call, v2::ReceiveMessageRequest& request);

// lite_subscriptions.cc
Outcome<void> sync_lite_subscription(const ClientPtr& client, const CallPtr& call,
                                     v2::SyncLiteSubscriptionRequest& request);
void drop_lite_subscriptions(Client& client);
// Tells the client that another consumer of its exclusive group has taken a lite topic over.
void notify_unsubscribed(const Client& client, const wire::Command& notice);
// Fails if the group is not configured for lite topics of `topic`, and has to be.
Outcome<void> check_lite_group(const Client& client, const wire::SubscriptionGroupConfig& settings,
                               const std::string& group, const std::string& topic);

// acknowledge.cc
Outcome<void> ack_message(const ClientPtr& client, const CallPtr& call, v2::AckMessageRequest& request);
Outcome<void> change_invisible_duration(const ClientPtr& client, const CallPtr& call,
                                        v2::ChangeInvisibleDurationRequest& request);
Outcome<void> forward_to_dead_letters(const ClientPtr& client, const CallPtr& call,
                                      v2::ForwardMessageToDeadLetterQueueRequest& request);
// Fails with ILLEGAL_INVISIBLE_TIME outside the range that Apache's proxy allows.
Outcome<std::int64_t> invisible_ms_of(const v2::Time& duration, std::int64_t ms_min);

}  // namespace gantry::messaging_server
